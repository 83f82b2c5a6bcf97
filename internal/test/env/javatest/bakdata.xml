<?xml version="1.0" encoding="UTF-8"?>
<!-- The class path of Bakdata.java. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cdcd</groupId>
  <artifactId>bakdata</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>com.bakdata.kafka</groupId><artifactId>large-message-serde</artifactId><version>3.1.1</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.3.1</version></dependency>
  </dependencies>
</project>
