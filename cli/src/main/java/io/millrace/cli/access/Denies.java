package io.millrace.cli.access;

import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.client.AclBinding.Effect;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides what a run keeps although no line declares it, because its removal could widen access. Somebody may have added a Deny
 * by hand during an incident, and the next deployment must not end it.
 */
public final class Denies {

    static final String ADVICE = "That could widen access. " + Lookups.PROTECTED;

    private Denies() {}

    /** @param source a policy, or a group as {@code group/NAME} */
    static boolean keeps(Lookups lookups, String source) {
        return !lookups.removesProtections() && mayHold(() -> hasDeny(AccessLists.of(lookups), source));
    }

    private static boolean hasDeny(AccessLists lists, String source) {
        if (!source.startsWith(Callers.GROUP)) {
            return lists.policy(source)
                    .filter(it -> PolicyDocument.parse(PolicyType.IDENTITY, it).hasDeny())
                    .isPresent();
        }
        return lists.acls(source).stream().anyMatch(acl -> acl.effect() == Effect.DENY)
                || lists.identity(source).stream()
                        .flatMap(group -> group.policies().stream())
                        .anyMatch(policy -> hasDeny(lists, policy));
    }

    /**
     * Compares the tags of a resource. One that no line declares stays if a policy depends on it.
     *
     * @param ownPolicy returns the resource's policy, or an empty string
     * @param change makes the resource have exactly the given tags
     */
    public static void compareTags(
            Lookups lookups,
            Map<String, String> wanted,
            Map<String, String> present,
            Supplier<String> ownPolicy,
            Differences all,
            Consumer<Map<String, String>> change) {
        Map<String, String> kept = new TreeMap<>(wanted);
        for (Map.Entry<String, String> tag : new TreeMap<>(present).entrySet()) {
            String key = tag.getKey();
            if (!wanted.containsKey(key)
                    && !lookups.removesProtections()
                    && mayHold(() -> isUsed(AccessLists.of(lookups), ownPolicy.get(), key))) {
                kept.put(key, tag.getValue());
                all.needs("remove the tag " + key + ", on which a policy may depend")
                        .leave(ADVICE + ".");
            }
        }
        all.ofTags(kept, present).applyWith(() -> change.accept(kept));
    }

    private static boolean isUsed(AccessLists lists, String ownPolicy, String key) {
        return (!ownPolicy.isEmpty()
                        && PolicyDocument.parse(PolicyType.RESOURCE, ownPolicy).usesTag(key))
                || lists.policyDocuments().stream()
                        .anyMatch(it ->
                                PolicyDocument.parse(PolicyType.IDENTITY, it).usesTag(key));
    }

    /** What the caller may not read, or this version cannot parse, counts as yes. */
    private static boolean mayHold(BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED && e.code() != ErrorCode.INVALID_ARGUMENT) {
                throw e;
            }
            return true;
        }
    }
}
