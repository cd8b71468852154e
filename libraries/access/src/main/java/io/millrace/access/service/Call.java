package io.millrace.access.service;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.access.Permission;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import io.millrace.common.metadata.ClusterInfo;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of one public method: its effects, the permissions that it needs, its feature level, and what the access log shows of
 * it. Every protocol is translated into these methods, so they are all the ways to a stream's records. The methods whose names begin
 * with {@code needs} add up, and a caller must have all of their permissions.
 *
 * <p>A declaration changes only while the class of its service is initialized, and is thread-safe afterward.
 *
 * @param <M> the type of its requests
 */
final class Call<M extends Message> {

    /** Finds the streams on which a call has its effects. */
    @FunctionalInterface
    interface Reach<M> {
        /** Returns one permission on each stream, whose action does not matter, given those that the call needs by itself. */
        List<Permission> of(M request, ResourceNames names, List<Permission> needed);
    }

    private record Level(int number, String feature) {}

    private static final List<Effect> GUARDED = List.of(Effect.READS, Effect.DESTROYS);

    private final MethodDescriptor<M, ?> method;
    private final Set<Effect> effects;
    private final Set<String> actions = new LinkedHashSet<>();
    private final List<BiFunction<M, ResourceNames, List<Permission>>> needs = new ArrayList<>();
    private final List<Map.Entry<String, Boolean>> fields = new ArrayList<>();
    private Reach<M> reach = (request, names, needed) -> streamsOf(needed, names);
    private @Nullable Function<M, RequestTags> tags;
    private @Nullable Level level;
    private boolean isData;
    private boolean isRoutine;
    private Predicate<M> ignoresOrigins = request -> false;

    private Call(MethodDescriptor<M, ?> method, Set<Effect> effects) {
        this.method = method;
        this.effects = effects;
    }

    /** Declares a method that neither reveals nor removes a record, and gives nobody more access. */
    static <M extends Message> Call<M> harmless(MethodDescriptor<M, ?> method) {
        return new Call<>(method, Set.of());
    }

    /** Declares a method with effects. By default, it has them on the streams on which, or on whose consumers, it needs an action. */
    static <M extends Message> Call<M> call(MethodDescriptor<M, ?> method, Effect effect, Effect... more) {
        return new Call<>(method, EnumSet.of(effect, more));
    }

    /** Only some requests have the effects. */
    Call<M> affectingOnlyIf(Predicate<M> applies) {
        Reach<M> all = reach;
        return affectingThoseOf(
                (request, names, needed) -> applies.test(request) ? all.of(request, names, needed) : List.of());
    }

    /** The effects are on the streams with these names. */
    Call<M> affecting(BiFunction<M, ResourceNames, Stream<String>> streams) {
        return affectingThoseOf((request, names, needed) -> streams.apply(request, names)
                .filter(name -> !name.isEmpty())
                .map(name -> new Permission("", names.stream(name)))
                .toList());
    }

    Call<M> affectingThoseOf(Reach<M> streams) {
        reach = streams;
        return this;
    }

    /** The call shows no record, so only the Denies on the stream itself count, and not those on its origins. */
    Call<M> ignoringOrigins() {
        return ignoringOriginsIf(request -> true);
    }

    Call<M> ignoringOriginsIf(Predicate<M> showsNothing) {
        ignoresOrigins = showsNothing;
        return this;
    }

    boolean ignoresOrigins(Message request) {
        return ignoresOrigins.test(typed(request));
    }

    /** Every authenticated caller may make the call. */
    Call<M> forAnyCaller() {
        return needsComputed(List.of(), (request, names) -> List.of());
    }

    /** @param resource returns an ARN or {@code *} */
    Call<M> needs(String action, BiFunction<M, ResourceNames, String> resource) {
        return needsComputed(
                List.of(action), (request, names) -> List.of(new Permission(action, resource.apply(request, names))));
    }

    Call<M> needsOnCluster(String action) {
        return needs(action, (request, names) -> names.cluster());
    }

    Call<M> needsOnStream(String action, Function<M, String> name) {
        return needs(action, (request, names) -> names.stream(name.apply(request)));
    }

    /** @param deletedUid returns the UID if the request concerns a deleted stream, whose own tags then count */
    Call<M> needsOnKeptStream(String action, Function<M, String> name, Function<M, Optional<Long>> deletedUid) {
        return needsComputed(List.of(action), (request, names) -> {
            List<Permission> needed = List.of(new Permission(action, names.stream(name.apply(request))));
            return deletedUid
                    .apply(request)
                    .map(uid -> IndirectPermissions.onDeleted(
                            needed,
                            names.lookup().namesakes(name.apply(request)).stream()
                                    .filter(it -> it.uid() == uid)))
                    .orElse(needed);
        });
    }

    Call<M> needsOnGroup(String action, Function<M, String> name) {
        return needs(action, (request, names) -> names.group(name.apply(request)));
    }

    Call<M> needsOnUser(String action, Function<M, String> identity) {
        return needs(action, (request, names) -> userArn(identity.apply(request), names));
    }

    Call<M> needsOnQueue(QueueRules.Actions either, Function<M, String> name) {
        return needsComputed(either.all(), (request, names) -> QueueRules.on(name.apply(request), either, names));
    }

    /** A call that writes to a stream or changes it needs an action on the delivery that owns the stream, if any. */
    Call<M> needsOnOwner(String action, Function<M, String> stream) {
        return needsComputed(
                List.of(action), (request, names) -> IndirectPermissions.onOwner(action, stream.apply(request), names));
    }

    /** A call that gives a stream its name needs to be allowed to create the delivery for which that name is reserved, if any. */
    Call<M> needsToTakeName(Function<M, String> stream) {
        return needsComputed(
                List.of(IndirectPermissions.CREATE_DELIVERY_STREAM),
                (request, names) -> IndirectPermissions.takeStreamName(stream.apply(request), names));
    }

    /** The request decides which of some actions the call needs on one resource. */
    Call<M> needsSome(
            List<String> possible, Function<M, List<String>> chosen, BiFunction<M, ResourceNames, String> resource) {
        return needsComputed(
                possible, (request, names) -> QueueRules.each(chosen.apply(request), resource.apply(request, names)));
    }

    /** @param possible the actions that the permissions can have, for the manual */
    Call<M> needsComputed(List<String> possible, BiFunction<M, ResourceNames, List<Permission>> permissions) {
        actions.addAll(possible);
        needs.add(permissions);
        return this;
    }

    /** Policies see the tags that a request sets. */
    Call<M> settingTags(Function<M, Map<String, String>> set) {
        return changingTags(set, request -> List.of());
    }

    Call<M> changingTags(Function<M, Map<String, String>> set, Function<M, List<String>> removed) {
        tags = request -> new RequestTags(set.apply(request), removed.apply(request));
        return this;
    }

    /**
     * The leading controller rejects the call until the cluster has reached a feature level.
     *
     * @param feature its name in the plural, for the error message
     */
    Call<M> since(int number, String feature) {
        level = new Level(number, feature);
        return this;
    }

    /** The method carries records or accompanies them, so the access log omits its successful calls. */
    Call<M> carriesData() {
        isData = true;
        return this;
    }

    /** The method looks something up or reports on it, as servers and probes do all day. The access log omits their calls. */
    Call<M> routine() {
        isRoutine = true;
        return this;
    }

    /**
     * Declares the request's fields, separated by spaces. The access log shows their values, except for those that begin with
     * {@code !}. Mark credentials, URLs, records, partition keys, iterators, and text that servers only pass on. Leave out fields of
     * bytes, which are never shown, and of messages. A message that several calls use is declared with one of them.
     */
    Call<M> logs(String names) {
        return logsIn(requestType().getName(), names);
    }

    /** Declares the fields of a message within the request, as {@link #logs} does. */
    Call<M> logsIn(String message, String names) {
        String prefix = requestType().getFile().getPackage() + "." + message + ".";
        for (String name : names.split(" ", -1)) {
            fields.add(Map.entry(prefix + name.replace("!", ""), !name.startsWith("!")));
        }
        return this;
    }

    /** A user's ARN contains only the name, whereas groups and certificates keep their prefix. */
    static String userArn(String identity, ResourceNames names) {
        return names.user(identity.replaceFirst("^user/", ""));
    }

    MethodDescriptor<M, ?> method() {
        return method;
    }

    Descriptor requestType() {
        return Objects.requireNonNull(((PrototypeMarshaller<M>) method.getRequestMarshaller()).getMessagePrototype())
                .getDescriptorForType();
    }

    Set<String> actions() {
        return actions;
    }

    /** Returns the full name of each declared field, and whether it is loggable. */
    List<Map.Entry<String, Boolean>> fields() {
        return fields;
    }

    boolean has(Effect effect) {
        return effects.contains(effect);
    }

    boolean isData() {
        return isData;
    }

    boolean isRoutine() {
        return isRoutine || isData;
    }

    boolean declaresPermissions() {
        return !needs.isEmpty();
    }

    boolean declaresTags() {
        return tags != null;
    }

    boolean declaresLevel() {
        return level != null;
    }

    void requireLevel(ClusterInfo cluster) {
        if (level != null) {
            cluster.require(level.number(), level.feature());
        }
    }

    RequestTags tagsOf(Message request) {
        return tags == null ? RequestTags.NONE : tags.apply(typed(request));
    }

    /** Returns the declared permissions, and the actions that must not be denied because of the effects. */
    List<Permission> neededBy(Message message, ResourceNames names) {
        M request = typed(message);
        List<Permission> own = own(request, names);
        List<Permission> all = own;
        for (Effect effect : GUARDED) {
            List<Permission> guards = has(effect) ? guards(effect, reach.of(request, names, own), own) : List.of();
            all = guards.isEmpty() ? all : QueueRules.concat(all, guards);
        }
        return all;
    }

    List<String> retaggedBy(Message message, ResourceNames names) {
        M request = typed(message);
        return has(Effect.RETAGS)
                ? reach.of(request, names, own(request, names)).stream()
                        .map(Permission::resource)
                        .toList()
                : List.of();
    }

    private List<Permission> own(M request, ResourceNames names) {
        List<Permission> own = new ArrayList<>();
        needs.forEach(need -> own.addAll(need.apply(request, names)));
        return own;
    }

    // The caller of a method has a request of its type.
    @SuppressWarnings("unchecked")
    private M typed(Message request) {
        return (M) request;
    }

    private static List<Permission> streamsOf(List<Permission> needed, ResourceNames names) {
        String prefix = names.stream("");
        List<Permission> streams = new ArrayList<>();
        for (Permission own : needed) {
            if (own.resource().startsWith(prefix)) {
                int consumer = own.resource().indexOf('/', prefix.length());
                streams.add(
                        consumer < 0
                                ? own
                                : new Permission(own.action(), own.resource().substring(0, consumer)));
            }
        }
        return streams;
    }

    /**
     * Returns the actions that must not be denied on the streams that a call reaches. A call that needs one of the effect's actions
     * anyway is judged by that one, so that a policy from AWS can allow subscriptions and deny polling.
     */
    private static List<Permission> guards(Effect effect, List<Permission> reached, List<Permission> needed) {
        String action = needed.stream()
                .map(Permission::action)
                .filter(effect.actions()::contains)
                .findFirst()
                .orElse(effect.actions().get(0));
        Set<String> checked = new HashSet<>();
        needed.stream().filter(own -> own.action().equals(action)).forEach(own -> checked.add(own.resource()));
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
