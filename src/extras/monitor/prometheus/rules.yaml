# Alerts on the metrics of `kt monitor`. Name this file in `rule_files` of Prometheus.
groups:
  - name: kt
    rules:
      - alert: KafkaMonitorAbsent
        expr: absent(kt_cluster_up)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus gets no metrics from kt monitor, so no other alert about Kafka can fire.
      - alert: KafkaMonitorStuck
        expr: kt_cluster_up == 1 and kt_round_age_seconds > 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The figures of {{ or $labels.cluster $labels.instance }} are more than five minutes old."
      - alert: KafkaClusterAway
        expr: kt_cluster_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ or $labels.cluster $labels.instance }} does not answer."
      - alert: KafkaPartitionsUnavailable
        expr: kt_problems{kind=~"offline_partitions|offline_disks|lost_quorum"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ or $labels.cluster $labels.instance }} has {{ $labels.kind }}. See kt status."
      - alert: KafkaClusterDegraded
        expr: kt_problems{kind!~"offline_partitions|offline_disks|lost_quorum"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ or $labels.cluster $labels.instance }} has {{ $labels.kind }}. See kt status."
      - alert: KafkaGroupInError
        expr: kt_consumergroup_verdict{verdict="ERR"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.consumergroup }} has stopped, or is above a threshold. See kt lag."
      - alert: KafkaGroupFallsBehind
        expr: kt_consumergroup_verdict{verdict="WARN"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} does not catch up. See kt lag."
      - alert: KafkaGroupLagUnknown
        expr: kt_consumergroup_unknown == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The lag of group {{ $labels.consumergroup }} is not known. kt lag says why."
      # A single offset may have been the marker of a transaction. A consumer that lives jumps ahead soon, so no delay.
      - alert: KafkaGroupLostRecords
        expr: max_over_time(kt_consumergroup_lost_records[15m]) > 1
        labels: {severity: critical}
        annotations:
          summary: "Records of {{ $labels.topic }} were deleted before group {{ $labels.consumergroup }} had read them."
