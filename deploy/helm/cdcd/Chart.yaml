apiVersion: v2
name: cdcd
description: Change data capture from MySQL and MariaDB to Kafka or Pulsar
type: application
version: 0.5.0-dev
appVersion: 0.5.0-dev
