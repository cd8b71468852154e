<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>millrace-testkit</artifactId>
  <name>Millrace :: Testkit</name>
  <description>Simulated time, network and log, and the checkers; used by tests only.</description>

  <properties>
    <!-- A release builds this module for the SDK, but does not publish it. -->
    <maven.deploy.skip>true</maven.deploy.skip>
    <test.forks>2</test.forks>
    <s3proxy.version>4.4.0</s3proxy.version>
    <s3proxy.jackson-annotations.version>2.23</s3proxy.jackson-annotations.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.millrace</groupId>
      <artifactId>millrace-common</artifactId>
    </dependency>
    <!-- Contract tests live in the main sources, so that each implementation's tests extend them. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jacoco</groupId>
      <artifactId>org.jacoco.core</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>s3proxy</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <build>
        <plugins>
          <!-- s3proxy, which S3Proxy starts with this plugin's class path: none of its many libraries is among ours. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <dependencies>
              <dependency>
                <groupId>org.gaul</groupId>
                <artifactId>s3proxy</artifactId>
                <version>${s3proxy.version}</version>
              </dependency>
              <!-- Of the version that its other parts of Jackson want. -->
              <dependency>
                <groupId>com.fasterxml.jackson.core</groupId>
                <artifactId>jackson-annotations</artifactId>
                <version>${s3proxy.jackson-annotations.version}</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <id>s3proxy</id>
                <goals>
                  <goal>run</goal>
                </goals>
                <phase>generate-resources</phase>
                <configuration>
                  <target>
                    <pathconvert property="libraries" refid="maven.plugin.classpath" />
                    <!-- Arguments of java. -->
                    <echo file="${project.build.directory}/s3proxy.args">-cp "${libraries}"</echo>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
