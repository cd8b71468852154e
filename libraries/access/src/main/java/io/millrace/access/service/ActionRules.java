package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.ResourceNames;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Actions and kinds of rules that several services share. */
final class ActionRules {

    static final String UPDATE_DESTINATION = "firehose:UpdateDestination";

    static final List<String> CREATE_DELIVERY_STREAM = List.of("firehose:CreateDeliveryStream");

    static final List<String> READ_SOURCE = List.of(IndirectPermissions.READ_SOURCE);

    private ActionRules() {}

    static <M extends Message> ActionRule<M> rule(
            String method, String action, BiFunction<M, ResourceNames, String> resource) {
        List<String> actions = List.of(action);
        return new ActionRule<>(method, actions, (request, names) -> actions, resource);
    }

    static <M extends Message> ActionRule<M> stream(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.stream(name.apply(request)));
    }

    /** Returns the rule of a call on a stream that also requires an action on the delivery that owns the stream, if any. */
    static <M extends Message> ActionRule<M> ownable(
            String method, String action, String onOwner, Function<M, String> name) {
        return stream(method, action, name)
                .and(
                        List.of(onOwner),
                        (request, names) -> IndirectPermissions.onOwner(onOwner, name.apply(request), names));
    }

    static <M extends Message> ActionRule<M> consumer(
            String method, String action, Function<M, String> stream, Function<M, String> consumer) {
        return rule(method, action, (request, names) -> names.consumer(stream.apply(request), consumer.apply(request)));
    }

    /** A user's ARN contains only the name, whereas groups and certificates keep their prefix. */
    static <M extends Message> ActionRule<M> user(String method, String action, Function<M, String> identity) {
        return rule(method, action, (request, names) -> userArn(identity.apply(request), names));
    }

    static String userArn(String identity, ResourceNames names) {
        return names.user(identity.replaceFirst("^user/", ""));
    }

    static <M extends Message> ActionRule<M> delivery(String method, String action, Function<M, String> name) {
        return rule(method, action, (request, names) -> names.delivery(name.apply(request)));
    }

    /** A delivery is protected by the actions of the API through which it was created. */
    static <M extends Message> ActionRule<M> delivery(
            String method, String ofChannel, String ofDeliveryStream, Function<M, String> name) {
        return delivery(method, ofChannel, name)
                .choosing(
                        List.of(ofChannel, ofDeliveryStream),
                        (request, names) ->
                                List.of(names.isDeliveryStream(name.apply(request)) ? ofDeliveryStream : ofChannel));
    }
}
