global:
  scrape_interval: 5s
  evaluation_interval: 5s
  external_labels: {cdcd_url: "http://localhost:8084"} # for the alerts' runbook links
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: cdcd
    static_configs:
      - targets: ["n1:8083", "n2:8083", "n3:8083"]
