<?xml version="1.0" encoding="UTF-8"?>
<!-- One Debezium connector with what it needs beside the jars of Kafka Connect. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cdcd</groupId>
  <artifactId>debezium</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-DATABASE</artifactId><version>VERSION</version></dependency>
  </dependencies>
</project>
