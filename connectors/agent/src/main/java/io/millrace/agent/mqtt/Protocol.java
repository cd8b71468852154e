package io.millrace.agent.mqtt;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientBuilder;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.mqtt3.Mqtt3RxClient;
import com.hivemq.client.mqtt.mqtt3.message.auth.Mqtt3SimpleAuth;
import com.hivemq.client.mqtt.mqtt3.message.connect.Mqtt3Connect;
import com.hivemq.client.mqtt.mqtt3.message.connect.connack.Mqtt3ConnAck;
import com.hivemq.client.mqtt.mqtt3.message.subscribe.suback.Mqtt3SubAckReturnCode;
import com.hivemq.client.mqtt.mqtt5.Mqtt5RxClient;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.millrace.agent.config.MqttConfig;
import io.reactivex.Completable;
import io.reactivex.Flowable;
import io.reactivex.Single;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Hides the differences between the library's clients for MQTT 5 and 3.1.1. An instance serves one connection. */
interface Protocol {

    MqttClient client();

    /** All messages of the session, including those that were queued before this connection subscribed. */
    Flowable<Publish> messages();

    /** Emits whether the broker still had the session. */
    Single<Boolean> connect(Optional<byte[]> password);

    /** Emits whether the broker has granted QoS 1. */
    Single<Boolean> subscribe();

    Completable unsubscribe(String filter);

    Completable disconnect();

    /** A message of either version. */
    record Publish(MqttTopic topic, Optional<ByteBuffer> payload, Runnable acknowledge) {}

    /** MQTT 5. */
    final class V5 implements Protocol {

        private final MqttConfig config;
        private final int maxInFlight;
        private final Mqtt5RxClient client;

        V5(MqttConfig config, int maxInFlight, MqttClientBuilder builder) {
            this.maxInFlight = maxInFlight;
            this.config = config;
            client = builder.useMqttVersion5().buildRx();
        }

        @Override
        public MqttClient client() {
            return client;
        }

        @Override
        public Flowable<Publish> messages() {
            return client.publishes(MqttGlobalPublishFilter.ALL, true)
                    .map(message -> new Publish(message.getTopic(), message.getPayload(), message::acknowledge));
        }

        @Override
        public Single<Boolean> connect(Optional<byte[]> password) {
            Optional<Mqtt5SimpleAuth> auth = config.login().map(login -> {
                var user = Mqtt5SimpleAuth.builder().username(login.username());
                return password.isPresent() ? user.password(password.get()).build() : user.build();
            });
            Mqtt5Connect connect = Mqtt5Connect.builder()
                    .cleanStart(false)
                    .sessionExpiryInterval(config.sessionExpirySeconds())
                    .keepAlive(config.keepAliveSeconds())
                    .simpleAuth(auth.orElse(null))
                    .restrictions()
                    .receiveMaximum(maxInFlight)
                    .applyRestrictions()
                    .build();
            return client.connect(connect).map(Mqtt5ConnAck::isSessionPresent);
        }

        @Override
        public Single<Boolean> subscribe() {
            return client.subscribeWith()
                    .topicFilter(config.topicFilter())
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .retainHandling(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST)
                    .applySubscribe()
                    .map(answer -> !answer.getReasonCodes().contains(Mqtt5SubAckReasonCode.GRANTED_QOS_0));
        }

        @Override
        public Completable unsubscribe(String filter) {
            return client.unsubscribeWith()
                    .topicFilter(filter)
                    .applyUnsubscribe()
                    .ignoreElement();
        }

        @Override
        public Completable disconnect() {
            return client.disconnect();
        }
    }

    /** MQTT 3.1.1. */
    final class V3 implements Protocol {

        private final MqttConfig config;
        private final Mqtt3RxClient client;

        V3(MqttConfig config, MqttClientBuilder builder) {
            this.config = config;
            client = builder.useMqttVersion3().buildRx();
        }

        @Override
        public MqttClient client() {
            return client;
        }

        @Override
        public Flowable<Publish> messages() {
            return client.publishes(MqttGlobalPublishFilter.ALL, true)
                    .map(message -> new Publish(message.getTopic(), message.getPayload(), message::acknowledge));
        }

        @Override
        public Single<Boolean> connect(Optional<byte[]> password) {
            Optional<Mqtt3SimpleAuth> auth = config.login().map(login -> {
                var user = Mqtt3SimpleAuth.builder().username(login.username());
                return password.isPresent() ? user.password(password.get()).build() : user.build();
            });
            Mqtt3Connect connect = Mqtt3Connect.builder()
                    .cleanSession(false)
                    .keepAlive(config.keepAliveSeconds())
                    .simpleAuth(auth.orElse(null))
                    .build();
            return client.connect(connect).map(Mqtt3ConnAck::isSessionPresent);
        }

        @Override
        public Single<Boolean> subscribe() {
            return client.subscribeWith()
                    .topicFilter(config.topicFilter())
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .applySubscribe()
                    .map(answer -> !answer.getReturnCodes().contains(Mqtt3SubAckReturnCode.SUCCESS_MAXIMUM_QOS_0));
        }

        @Override
        public Completable unsubscribe(String filter) {
            return client.unsubscribeWith().topicFilter(filter).applyUnsubscribe();
        }

        @Override
        public Completable disconnect() {
            return client.disconnect();
        }
    }
}
