# Scrapes one Cairn cluster. docs/operate/monitor.md explains it.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - cairn.rules.yml

scrape_configs:
  # Add one job for each cluster. Its name must start with "cairn".
  - job_name: cairn
    scheme: https
    tls_config:
      ca_file: cairn-ca.pem # cairn ca show --pem
    authorization:
      credentials_file: cairn-token # cairn metrics token
    static_configs:
      # The admin address of every node. Do not add the labels node or zone: metrics have their own.
      - targets: ["10.0.1.1:9001", "10.0.2.1:9001", "10.0.3.1:9001"]
        labels:
          cluster: main
