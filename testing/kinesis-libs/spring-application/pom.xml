<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>millrace-spring-application</artifactId>
  <packaging>pom</packaging>
  <name>Millrace :: Spring Boot application</name>
  <description>An application with the Kinesis binder and an SQS listener, which SpringApplicationIT starts.</description>

  <properties>
    <spring-kinesis-binder.version>4.0.4</spring-kinesis-binder.version>
    <spring-cloud-aws.version>3.0.5</spring-cloud-aws.version>
    <!-- The version that the binder brings for Kinesis and DynamoDB. -->
    <spring.aws-sdk.version>2.25.11</spring.aws-sdk.version>
    <applications.common>../src/applications</applications.common>
    <applications.directory>${project.build.directory}/applications</applications.directory>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <dependencies>
          <dependency>
            <groupId>org.springframework.cloud</groupId>
            <artifactId>spring-cloud-stream-binder-kinesis</artifactId>
            <version>${spring-kinesis-binder.version}</version>
          </dependency>
          <dependency>
            <groupId>io.awspring.cloud</groupId>
            <artifactId>spring-cloud-aws-sqs</artifactId>
            <version>${spring-cloud-aws.version}</version>
          </dependency>
          <dependency>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>sqs</artifactId>
            <version>${spring.aws-sdk.version}</version>
          </dependency>
          <dependency>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache-client</artifactId>
            <version>${spring.aws-sdk.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>applications</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <target>
                <ant antfile="${project.basedir}/../applications.xml" dir="${project.basedir}" inheritRefs="true" />
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
