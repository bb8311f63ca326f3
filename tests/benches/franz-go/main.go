// A minimal console producer and consumer on franz-go, as a peer in the benchmark of kt's console tools.
//
//	franz-go produce TOPIC CODEC -b BROKERS   writes each line of stdin, KEY:VALUE or VALUE, as a record
//	franz-go consume TOPIC COUNT -b BROKERS   prints the values of a topic's first COUNT records
//
// It keeps the library's defaults, which include idempotence and acks=all.
package main

import (
	"bufio"
	"bytes"
	"context"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

const bufferBytes = 1 << 16

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

func main() {
	if len(os.Args) != 6 {
		log.Fatal("usage: franz-go (produce TOPIC CODEC | consume TOPIC COUNT) -b BROKERS")
	}
	topic := os.Args[2]
	brokers := kgo.SeedBrokers(strings.Split(os.Args[5], ",")...)

	if os.Args[1] == "produce" {
		produce(connect(brokers, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(codecs[os.Args[3]])))
		return
	}

	count, err := strconv.Atoi(os.Args[3])
	check(err)
	consume(connect(brokers, kgo.ConsumeTopics(topic)), count)
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(options...)
	check(err)
	return client
}

func produce(client *kgo.Client) {
	ctx := context.Background()
	lines := bufio.NewScanner(bufio.NewReaderSize(os.Stdin, bufferBytes))

	for lines.Scan() {
		line := bytes.Clone(lines.Bytes())
		record := &kgo.Record{Value: line}
		if key, value, hasKey := bytes.Cut(line, []byte(":")); hasKey {
			record.Key, record.Value = key, value
		}

		client.Produce(ctx, record, func(_ *kgo.Record, err error) { check(err) })
	}

	check(lines.Err())
	check(client.Flush(ctx))
}

func consume(client *kgo.Client, count int) {
	out := bufio.NewWriterSize(os.Stdout, bufferBytes)

	for count > 0 {
		fetches := client.PollFetches(context.Background())
		check(fetches.Err())

		// The writer keeps its first error, and Flush returns it.
		for records := fetches.RecordIter(); !records.Done() && count > 0; count-- {
			_, _ = out.Write(records.Next().Value)
			_ = out.WriteByte('\n')
		}
	}

	check(out.Flush())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
