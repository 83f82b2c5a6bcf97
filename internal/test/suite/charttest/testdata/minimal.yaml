image: {repository: registry.example/cdcd}
config:
  kafka: {bootstrap.servers: "kafka.example:9092"}
