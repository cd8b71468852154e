package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What calls of one method need.
 *
 * @param method name within its service
 * @param actions all that its calls may need
 * @param needed those that one request needs
 * @param resource name of what a request touches
 * @param others what it needs of other resources
 * @param tags the tags that a request changes; null if its type has none
 * @param <M> type of its requests
 */
record ActionRule<M extends Message>(
        String method,
        List<String> actions,
        BiFunction<M, ResourceNames, List<String>> needed,
        BiFunction<M, ResourceNames, String> resource,
        BiFunction<M, ResourceNames, List<Permission>> others,
        @Nullable Function<M, RequestTags> tags) {

    ActionRule(
            String method,
            List<String> actions,
            BiFunction<M, ResourceNames, List<String>> needed,
            BiFunction<M, ResourceNames, String> resource,
            BiFunction<M, ResourceNames, List<Permission>> others) {
        this(method, actions, needed, resource, others, null);
    }

    ActionRule(
            String method,
            List<String> actions,
            BiFunction<M, ResourceNames, List<String>> needed,
            BiFunction<M, ResourceNames, String> resource) {
        this(method, actions, needed, resource, (request, names) -> List.of());
    }

    /** The same for requests that need one or another action. */
    ActionRule<M> choosing(List<String> all, Function<M, List<String>> choice) {
        return choosing(all, (request, names) -> choice.apply(request));
    }

    /** The same where that depends on what the request names. */
    ActionRule<M> choosing(List<String> all, BiFunction<M, ResourceNames, List<String>> choice) {
        return new ActionRule<>(method, all, choice, resource, (request, names) -> List.of(), tags);
    }

    /** The same with permissions for other things than the first. It follows {@code choosing}, which drops them. */
    ActionRule<M> and(List<String> more, BiFunction<M, ResourceNames, List<Permission>> others) {
        return new ActionRule<>(
                method,
                Stream.concat(actions.stream(), more.stream()).distinct().toList(),
                needed,
                resource,
                others,
                tags);
    }

    /** Returns the same rule with one more action, in addition to those of {@link #and}. */
    ActionRule<M> also(String action, BiFunction<M, ResourceNames, List<Permission>> more) {
        return and(
                List.of(action),
                (request, names) -> Stream.concat(
                                others.apply(request, names).stream(), more.apply(request, names).stream())
                        .toList());
    }

    /** Returns the same rule for a call whose action Kafka's ACLs treat like another one. */
    ActionRule<M> inAclsLike(String action, String other) {
        return new ActionRule<>(
                method,
                actions,
                (request, names) -> List.of(),
                resource,
                (request, names) -> permissions(request, names).stream()
                        .map(it -> it.action().equals(action) ? it.inAclsLike(other) : it)
                        .toList(),
                tags);
    }

    /** Returns the same rule for requests that set tags. */
    ActionRule<M> settingTags(Function<M, Map<String, String>> set) {
        return changingTags(set, request -> List.of());
    }

    /** Returns the same rule for requests that set and remove tags. */
    ActionRule<M> changingTags(Function<M, Map<String, String>> set, Function<M, List<String>> removed) {
        return new ActionRule<>(
                method,
                actions,
                needed,
                resource,
                others,
                request -> new RequestTags(set.apply(request), removed.apply(request)));
    }

    // The caller of a method has a request of its type.
    @SuppressWarnings("unchecked")
    RequestTags tagsOf(Message message) {
        return tags == null ? RequestTags.NONE : tags.apply((M) message);
    }

    // Who calls a method has a request of its type.
    @SuppressWarnings("unchecked")
    List<Permission> permissions(Message message, ResourceNames names) {
        M request = (M) message;
        List<String> ofRequest = needed.apply(request, names);
        if (ofRequest.isEmpty()) {
            return others.apply(request, names);
        }
        String name = resource.apply(request, names);
        List<Permission> permissions = new ArrayList<>();
        for (String action : ofRequest) {
            permissions.add(new Permission(action, name));
        }
        permissions.addAll(others.apply(request, names));
        return permissions;
    }
}
