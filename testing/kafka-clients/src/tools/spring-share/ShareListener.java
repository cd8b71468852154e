import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;

/** Prints three records of the topic "spring-jobs" with two threads, and fails on the value "bad". The argument is the broker. */
@EnableKafka
@Configuration(proxyBeanMethods = false)
public class ShareListener {
    private static final CountDownLatch RECEIVED = new CountDownLatch(3);
    private static String bootstrap;

    public static void main(String[] arguments) throws InterruptedException {
        bootstrap = arguments[0];
        try (var context = new AnnotationConfigApplicationContext(ShareListener.class)) {
            RECEIVED.await();
        }
    }

    @Bean
    ShareKafkaListenerContainerFactory<String, String> shares() {
        return new ShareKafkaListenerContainerFactory<>(new DefaultShareConsumerFactory<>(
                Map.of("bootstrap.servers", bootstrap), StringDeserializer::new, StringDeserializer::new));
    }

    @KafkaListener(topics = "spring-jobs", groupId = "spring-workers", containerFactory = "shares", concurrency = "2")
    void receive(ConsumerRecord<String, String> record) {
        System.out.println("received " + record.value());
        RECEIVED.countDown();
        if (record.value().equals("bad")) {
            throw new IllegalArgumentException("The job is bad.");
        }
    }
}
