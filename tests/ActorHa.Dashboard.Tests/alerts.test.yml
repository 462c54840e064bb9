# For promtool test rules. Member a has lost its quorum and reports old facts; b has quorum.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'actorha_quorate{job="actorha", instance="a"}', values: 0x20 }
      - { series: 'actorha_quorate{job="actorha", instance="b"}', values: 1x20 }
      - { series: 'actorha_vm_down{job="actorha", instance="a", vm="mail"}', values: 1x20 }
      - { series: 'actorha_vm_down{job="actorha", instance="b", vm="mail"}', values: 0x20 }
      - { series: 'actorha_vm_down{job="actorha", instance="b", vm="lists"}', values: 1x20 }
      - { series: 'actorha_vm_down{job="actorha", instance="b", vm="stopped"}', values: 0x20 }
      - { series: 'actorha_forecast_stranded_vms{job="actorha", instance="b", host="pve1"}', values: 2x20 }
      - { series: 'actorha_forecast_stranded_vms{job="actorha", instance="b", host="pve2"}', values: 0x20 }
    alert_rule_test:
      - { eval_time: 20m, alertname: ActorHaNoQuorum, exp_alerts: [] }
      - eval_time: 20m
        alertname: ActorHaVmDown
        exp_alerts:
          - exp_labels: { job: actorha, vm: lists, severity: critical }
            exp_annotations: { summary: lists is down, description: Run actorha status. }
      - eval_time: 20m
        alertname: ActorHaFailoverWouldBeIncomplete
        exp_alerts:
          - exp_labels: { job: actorha, host: pve1, severity: warning }
            exp_annotations: { summary: 2 VMs would stay down if pve1 died, description: Run actorha forecast pve1. }
