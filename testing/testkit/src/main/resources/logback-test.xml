<configuration>
  <!-- Every module's tests: warnings, but those of clocks that simulations put wrong. -->
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.millrace.controller.cluster.TimeKeeper" level="ERROR" />
  <!-- Chatty about members that are down, which tests do on purpose. -->
  <logger name="org.apache.ratis" level="ERROR" />
  <logger name="org.apache.ratis.grpc.server" level="OFF" />
  <!-- Broken connections, which tests of the gateway make on purpose. -->
  <logger name="com.linecorp.armeria.internal.common" level="ERROR" />
  <!-- Kafka clients warn of every retry. -->
  <logger name="org.apache.kafka" level="ERROR" />
  <logger name="com.azure" level="OFF" />
  <logger name="com.microsoft.aad" level="OFF" />
  <root level="WARN">
    <appender-ref ref="console" />
  </root>
</configuration>
