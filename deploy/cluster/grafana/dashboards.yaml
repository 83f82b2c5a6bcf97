apiVersion: 1
providers:
  - name: cdcd
    type: file
    options: {path: /etc/grafana/dashboards}
