package io.millrace.access.service;

import com.google.protobuf.Message;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One effect of a method, and the streams on which a call has it.
 *
 * @param <M> the type of its requests
 */
record EffectRule<M extends Message>(String method, Effect effect, Reach<M> reach) {

    /** Finds the streams of a call. */
    @FunctionalInterface
    interface Reach<M> {
        /**
         * Returns one permission on each stream, whose action does not matter.
         *
         * @param needed what the call needs by its own rule
         */
        List<Permission> of(M request, ResourceNames names, List<Permission> needed);

        /** Returns the same streams for some requests, and none for the others. */
        default Reach<M> when(Predicate<M> applies) {
            return (request, names, needed) -> applies.test(request) ? of(request, names, needed) : List.of();
        }
    }

    /** Reaches the streams on which, or on whose consumers, a call needs an action. */
    static <M> Reach<M> ownStreams() {
        return (request, names, needed) -> {
            String prefix = names.stream("");
            List<Permission> streams = new ArrayList<>();
            for (Permission own : needed) {
                if (own.resource().startsWith(prefix)) {
                    int consumer = own.resource().indexOf('/', prefix.length());
                    streams.add(
                            consumer < 0
                                    ? own
                                    : new Permission(
                                            own.action(), own.resource().substring(0, consumer)));
                }
            }
            return streams;
        };
    }

    /** Reaches the streams with some names. */
    static <M> Reach<M> streams(BiFunction<M, ResourceNames, Stream<String>> named) {
        return (request, names, needed) -> named.apply(request, names)
                .filter(name -> !name.isEmpty())
                .map(name -> new Permission("", names.stream(name)))
                .toList();
    }

    // The caller of a method has a request of its type.
    @SuppressWarnings("unchecked")
    List<Permission> reached(Message request, ResourceNames names, List<Permission> needed) {
        return reach.of((M) request, names, needed);
    }

    /**
     * Returns the actions that must not be denied on the streams that a call reaches. A call that needs one of the effect's actions
     * anyway is judged by that one, so that a policy from AWS can allow subscriptions and deny polling.
     */
    List<Permission> guards(Message request, ResourceNames names, List<Permission> needed) {
        if (effect.actions().isEmpty()) {
            return List.of();
        }
        String action = needed.stream()
                .map(Permission::action)
                .filter(effect.actions()::contains)
                .findFirst()
                .orElse(effect.actions().get(0));
        List<Permission> reached = reached(request, names, needed);
        Set<String> checked = new HashSet<>();
        if (!reached.isEmpty()) {
            needed.stream().filter(own -> own.action().equals(action)).forEach(own -> checked.add(own.resource()));
        }
        return reached.stream()
                .filter(stream -> !checked.contains(stream.resource()))
                // An ACL that denies AlterConfigs is not about erasures or imports, so those keep their own operation.
                .map(stream -> new Permission(
                        action,
                        stream.resource(),
                        false,
                        effect == Effect.DESTROYS ? stream.aclAction() : action,
                        stream.deletedTags()))
                .distinct()
                .toList();
    }
}
