# Alert rules for Prometheus; see docs/monitoring.md. Scrape every member in one job called actorha. Each member reports on the whole
# cluster, and one without quorum may report old facts, so the rules count only members that have it.
groups:
  - name: actorha
    rules:
      - alert: ActorHaMemberDown
        expr: up{job="actorha"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: Run actorha status on another member.

      - alert: ActorHaNoQuorum
        expr: max by (job) (actorha_quorate) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member has quorum, so nothing can fail over
          description: Run actorha alarm not-quorate.

      - alert: ActorHaVmDown
        expr: max by (job, vm) (actorha_vm_down == 1 and on (job, instance) actorha_quorate == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.vm }} is down"
          description: Run actorha status.

      - alert: ActorHaHostNotProtected
        expr: min by (job, host) (actorha_host_protected == 0 and on (job, instance) actorha_quorate == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.host }} cannot be fenced by its fence device"
          description: Run actorha protection.

      - alert: ActorHaFailoverWouldBeIncomplete
        expr: max by (job, host) (actorha_forecast_stranded_vms > 0 and on (job, instance) actorha_quorate == 1)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} VMs would stay down if {{ $labels.host }} died"
          description: Run actorha forecast {{ $labels.host }}.

      - alert: ActorHaAlarm
        expr: max by (job, alarm) (actorha_alarms) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The alarm {{ $labels.alarm }} is active
          description: Run actorha alarm {{ $labels.alarm }}.

      - alert: ActorHaFailover
        expr: time() - max by (job, host) (actorha_last_failover_timestamp_seconds) < 900
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.host }} was lost and has been fenced"
          description: Run actorha history --host {{ $labels.host }}.
