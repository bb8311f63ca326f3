// Package kttest gives every test a Kafka.
//
//	kafka := kttest.Start(t)
//	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers...))
package kttest

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// Options for a Kafka other than the default one. Equal options give the same Kafka, except with Faults.
type Options struct {
	Nodes     int               // the number of brokers, by default 1
	TLS       bool              // listen with TLS
	SASL      []string          // users that may log in, such as "scram-sha-512:alice:secret"
	ACLs      bool              // deny what no ACL allows, except to the first user
	Faults    bool              // allow Run, on a Kafka that no other test uses
	Overrides map[string]string // settings from server.properties
}

// Kafka is a running Kafka.
type Kafka struct {
	Brokers      []string    // the addresses for clients
	TLS          *tls.Config // trusts the brokers; nil without Options.TLS
	TLSDir       string      // has tls-ca.pem, tls-client.pem and others; empty without Options.TLS
	ClientConfig string      // a properties file for Java clients and Kafka's tools

	t       testing.TB
	nodes   int
	control string
}

// Start returns a running Kafka, which all tests of a `go test` share. If the test fails, it logs what the brokers did.
func Start(t testing.TB) *Kafka {
	t.Helper()
	return Options{}.Start(t)
}

// Start is like the function Start, with options.
func (o Options) Start(t testing.TB) *Kafka {
	t.Helper()
	o.Nodes = max(o.Nodes, 1)
	command := exec.Command(binary(t), o.words()...)
	// Ctrl-C must not end it before the tests have cleaned up.
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	var reason bytes.Buffer
	command.Stderr = &reason
	// Kafka runs until this pipe closes, which happens even if this process is killed.
	stdin, err := command.StdinPipe()
	check(t, err)
	stdout, err := command.StdoutPipe()
	check(t, err)
	check(t, command.Start())
	t.Cleanup(func() {
		stdin.Close()
		command.Wait()
	})

	var started struct {
		Servers      string `json:"bootstrap_servers"`
		TLSDir       string `json:"tls_dir"`
		ClientConfig string `json:"client_config"`
		Control      string
		Log          string
	}
	if json.NewDecoder(stdout).Decode(&started) != nil {
		command.Wait()
		t.Fatalf("Kafka did not start: %s", &reason)
	}
	logOnFailure(t, started.Log)
	kafka := &Kafka{
		Brokers:      strings.Split(started.Servers, ","),
		TLSDir:       started.TLSDir,
		ClientConfig: started.ClientConfig,
		t:            t,
		nodes:        o.Nodes,
		control:      started.Control,
	}
	if o.TLS {
		authority, err := os.ReadFile(filepath.Join(kafka.TLSDir, "tls-ca.pem"))
		check(t, err)
		kafka.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		kafka.TLS.RootCAs.AppendCertsFromPEM(authority)
	}
	return kafka
}

// words returns the command line for kt.
func (o Options) words() []string {
	// The test binaries of all packages are children of the same go command.
	run := fmt.Sprintf("go-%d", os.Getppid())
	if o.Faults {
		run = rand.Text()
	}
	words := []string{"broker", "--port=0", "-o=jsonl", "--shared=" + run, fmt.Sprintf("--nodes=%d", o.Nodes)}
	if o.TLS {
		words = append(words, "--tls")
	}
	if o.ACLs {
		words = append(words, "--acls")
	}
	if o.Faults {
		words = append(words, "--control=127.0.0.1:0")
	}
	for _, user := range o.SASL {
		words = append(words, "--sasl="+user)
	}
	// Sorted, because only equal command lines share a Kafka.
	for _, key := range slices.Sorted(maps.Keys(o.Overrides)) {
		words = append(words, "--override="+key+"="+o.Overrides[key])
	}
	return words
}

// Topic creates a topic that no other test has, on up to three nodes. It returns name with a random suffix.
func (k *Kafka) Topic(name string, partitions int) string {
	k.t.Helper()
	name += "-" + strings.ToLower(rand.Text()[:8])
	k.KT("topics", "--create", "--topic", name,
		fmt.Sprintf("--partitions=%d", partitions), fmt.Sprintf("--replication-factor=%d", min(k.nodes, 3)))
	return name
}

// KT runs one of Kafka's tools and returns what it prints, for example KT("consumer-groups", "--list").
func (k *Kafka) KT(words ...string) string {
	k.t.Helper()
	return output(k.t, append(words, "--command-config", k.ClientConfig)...)
}

// Run breaks, repairs or shows the cluster, for example Run("kill 2"). `kt broker-ctl --help` lists the commands.
func (k *Kafka) Run(command string) string {
	k.t.Helper()
	if k.control == "" {
		k.t.Fatalf("%s: needs Options{Faults: true}, because other tests may use this Kafka", command)
	}
	return output(k.t, "broker-ctl", command, "--control", k.control)
}

func output(t testing.TB, words ...string) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	command := exec.Command(binary(t), words...)
	command.Stdout, command.Stderr = &stdout, &stderr
	if err := command.Run(); err != nil {
		t.Fatalf("kt %s: %v\n%s%s", strings.Join(words, " "), err, &stdout, &stderr)
	}
	return stdout.String()
}

// logOnFailure adds to the log of a failed test what the file gets from now on.
func logOnFailure(t testing.TB, path string) {
	t.Helper()
	file, err := os.Open(path)
	check(t, err)
	_, err = file.Seek(0, io.SeekEnd)
	check(t, err)
	t.Cleanup(func() {
		defer file.Close()
		if t.Failed() {
			added, _ := io.ReadAll(file)
			t.Logf("Kafka's log:\n%s", added)
		}
	})
}

// binary returns the path of kt.
func binary(t testing.TB) string {
	t.Helper()
	if path := os.Getenv("KT_BINARY"); path != "" {
		return path
	}
	// Released modules have it beside this file, for Linux.
	_, source, _, _ := runtime.Caller(0)
	names := []string{"kt"}
	if runtime.GOOS == "linux" {
		names = []string{filepath.Join(filepath.Dir(source), "bin", "kt"), "kt"}
	}
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatal("kt is missing: put it on the PATH, or set KT_BINARY to its path")
	return ""
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
