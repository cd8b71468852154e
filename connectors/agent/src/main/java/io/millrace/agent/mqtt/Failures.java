package io.millrace.agent.mqtt;

import com.hivemq.client.mqtt.exceptions.ConnectionClosedException;
import com.hivemq.client.mqtt.exceptions.MqttDecodeException;
import com.hivemq.client.mqtt.mqtt3.exceptions.Mqtt3ConnAckException;
import com.hivemq.client.mqtt.mqtt3.exceptions.Mqtt3SubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/** Explains the exceptions of the client library. */
final class Failures {

    private static final int MAX_CAUSES = 10;

    private Failures() {}

    static boolean isMalformedPacket(Throwable failure) {
        return has(causes(failure), MqttDecodeException.class);
    }

    static boolean isTooManyInFlight(Throwable failure) {
        return failure instanceof Mqtt5DisconnectException e
                && e.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.RECEIVE_MAXIMUM_EXCEEDED;
    }

    /** @param wasConnected whether the broker had accepted the connection */
    static String describe(Throwable failure, boolean wasConnected) {
        List<Throwable> causes = causes(failure);
        Throwable root = causes.get(causes.size() - 1);
        String detail =
                Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
        if (isMalformedPacket(failure)) {
            return "the broker sent a malformed packet: " + detail;
        }
        if (isTooManyInFlight(failure)) {
            return "the broker exceeded maxInFlightMessages, so the agent no longer asks for that limit";
        }
        if (failure instanceof Mqtt5ConnAckException e) {
            return refused(e.getMqttMessage().getReasonCode().name());
        }
        if (failure instanceof Mqtt3ConnAckException e) {
            return refused(e.getMqttMessage().getReturnCode().name());
        }
        if (failure instanceof Mqtt5SubAckException e) {
            return "the broker rejected the subscription " + e.getMqttMessage().getReasonCodes()
                    + "; check topicFilter and the broker's access rules";
        }
        if (failure instanceof Mqtt3SubAckException) {
            return "the broker rejected the subscription; check topicFilter and the broker's access rules";
        }
        if (failure instanceof Mqtt5DisconnectException e) {
            String code = e.getMqttMessage().getReasonCode().name();
            return "the connection ended with " + code + ": "
                    + (code.equals("SESSION_TAKEN_OVER") ? "another client uses the same clientId" : detail);
        }
        if (has(causes, GeneralSecurityException.class)) {
            return "the broker's certificate was rejected; check tls.ca and the host in mqttBroker: " + detail;
        }
        if (has(causes, SSLException.class)) {
            return "TLS failed; check the port, tls.certificate and tls.key: " + detail;
        }
        if (has(causes, UnknownHostException.class)) {
            return "the host in mqttBroker is unknown: " + detail;
        }
        if (has(causes, ConnectionClosedException.class)) {
            return wasConnected
                    ? "the connection was closed; the broker has stopped, or another client uses the same clientId"
                    : "the broker closed the connection; check whether it expects TLS, a client certificate or"
                            + " mqttVersion 3.1.1";
        }
        return detail;
    }

    private static String refused(String code) {
        String hint = switch (code) {
            case "NOT_AUTHORIZED", "BAD_USER_NAME_OR_PASSWORD" -> "; check username and password";
            case "UNSUPPORTED_PROTOCOL_VERSION" -> "; check mqttVersion";
            case "CLIENT_IDENTIFIER_NOT_VALID", "IDENTIFIER_REJECTED" -> "; check clientId";
            default -> "";
        };
        return "the broker refused the connection with " + code + hint;
    }

    private static List<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
    }

    private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
        return causes.stream().anyMatch(type::isInstance);
    }
}
