<?xml version="1.0" encoding="UTF-8"?>
<!-- Debezium's transforms that take an expression, of the last release that Maven has, and Groovy. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cdcd</groupId>
  <artifactId>scripting</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-scripting</artifactId><version>3.2.0.Final</version></dependency>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-core</artifactId><version>3.2.0.Final</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-api</artifactId><version>4.0.0</version></dependency>
    <dependency><groupId>org.apache.groovy</groupId><artifactId>groovy-jsr223</artifactId><version>4.0.26</version></dependency>
  </dependencies>
</project>
