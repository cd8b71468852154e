package io.millrace.kinesislibs.spring;

import io.awspring.cloud.sqs.annotation.SqsListener;
import io.micrometer.observation.ObservationRegistry;
import java.util.function.Consumer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** An ordinary Spring Boot application, which prints the records of a stream and the messages of a queue, and creates both. */
@SpringBootApplication
public class OrdersApplication {

    public static void main(String[] args) {
        SpringApplication.run(OrdersApplication.class, args);
    }

    /** The binder does not start without one, which Spring's actuator would otherwise provide. */
    @Bean
    ObservationRegistry observations() {
        return ObservationRegistry.NOOP;
    }

    @Bean
    Consumer<String> orders() {
        return order -> System.out.println("RECORD " + order);
    }

    @SqsListener("jobs")
    void job(String job) {
        System.out.println("MESSAGE " + job);
    }
}
