package io.millrace.access.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.access.BuiltInPolicy;
import io.millrace.access.policy.AccessRequest;
import io.millrace.access.policy.PolicyEvaluator;
import io.millrace.access.policy.Principal;
import io.millrace.access.policy.RequestContext;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.ShardLoad;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EffectsTest {

    @Test
    void everyConfigIsDeclaredOnce() {
        assertThat(Stream.concat(ConfigEffects.OF_GROUPS.keySet().stream(), ConfigEffects.HARMLESS_OF_GROUPS.stream()))
                .as("the group configs in ConfigEffects")
                .containsExactlyInAnyOrderElementsOf(
                        GroupConfigs.all().stream().map(TopicConfig::name).toList());
        assertThat(Stream.concat(ConfigEffects.OF_TOPICS.keySet().stream(), ConfigEffects.HARMLESS_OF_TOPICS.stream()))
                .as("the topic configs in ConfigEffects")
                .containsExactlyInAnyOrderElementsOf(
                        TopicConfigs.all().stream().map(TopicConfig::name).toList());
    }

    /** A config with another effect needs a check in the declaration of its call first. */
    @Test
    void theEffectsOfConfigsAreThoseThatAreChecked() {
        assertThat(ConfigEffects.OF_GROUPS.values()).containsOnly(Effect.READS);
        assertThat(ConfigEffects.OF_TOPICS.values()).containsOnly(Effect.DESTROYS);
    }

    @Test
    void exactlyTheMethodsThatReturnReasonsOrKeysQuote() {
        Set<Descriptor> quoting =
                Set.of(Delivery.getDescriptor(), FunctionInfo.getDescriptor(), ShardLoad.getDescriptor());
        for (MethodDescriptor<?, ?> method : PublicServices.methods()) {
            Message response = (Message) Objects.requireNonNull(
                    ((PrototypeMarshaller<?>) method.getResponseMarshaller()).getMessagePrototype());
            Descriptor type = response.getDescriptorForType();
            boolean quotes = quoting.contains(type)
                    || type.getFields().stream()
                            .anyMatch(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                                    && quoting.contains(field.getMessageType()));

            assertThat(PublicServices.has(method.getFullMethodName(), Effect.QUOTES))
                    .as(method.getFullMethodName())
                    .isEqualTo(quotes);
            assertThat(!quotes || method.getType() == MethodDescriptor.MethodType.UNARY)
                    .as(method.getFullMethodName())
                    .isTrue();
        }
    }

    @Test
    void noBuiltInPolicyButTheAdministratorsGrantsAccess() {
        List<String> granting = PublicServices.all().stream()
                .flatMap(service -> service.calls().stream())
                .filter(call -> call.has(Effect.GRANTS_ACCESS))
                .flatMap(call -> call.actions().stream())
                .toList();

        assertThat(granting).contains("millrace:PutIdentity", "millrace:CreateAccessKey");
        for (String action : granting) {
            AccessRequest request = new AccessRequest(
                    Principal.of("000000000000", "user/x"), action, List.of("*"), RequestContext.NONE);
            assertThat(Stream.of(BuiltInPolicy.values())
                            .filter(it -> PolicyEvaluator.decide(request, List.of(it.policy()), null)
                                    .isAllowed()))
                    .as(action)
                    .containsExactly(BuiltInPolicy.ADMINISTRATOR);
        }
    }
}
