package io.millrace.controller.access.command;

import io.millrace.access.acl.AclValidation;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.PolicyState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Users, groups and their policies. Documents and names were checked before they came into the log. */
public final class AccessHandlers {

    /** Every server holds all of them in memory. */
    public static final int MAX = 10_000;

    /** Every server holds all of them in memory. */
    public static final int MAX_SESSIONS = 20_000;
    /** One owner who signs in and out in a loop must not keep others from signing out. */
    static final int MAX_PER_OWNER = 200;

    private AccessHandlers() {}

    /** Returns the refusal of a command that would replace an identity or a policy. */
    public static Optional<Outcome.Refused> nameTaken(MetadataImage image, MetadataEntry put) {
        String name = put.hasPutIdentity()
                ? put.getPutIdentity().getName()
                : put.getPutIdentityPolicy().getName();
        boolean isTaken = put.hasPutIdentity()
                ? image.access().identity(name).isPresent()
                : image.access().policies().containsKey(name);
        return isTaken
                ? Optional.of(CommandRefusals.inUse((put.hasPutIdentity() ? name : "Policy " + name)
                        + " already exists. Choose another name, or change it."))
                : Optional.empty();
    }

    /** An existing identity gets the new policies and groups, and a trust policy if one is given. It keeps everything else. */
    public static Outcome putIdentity(MetadataImage image, IdentityState identity) {
        IdentityState.Builder next = image.access().identity(identity.getName()).orElse(identity).toBuilder()
                .clearPolicies()
                .addAllPolicies(identity.getPoliciesList())
                .clearGroups()
                .addAllGroups(identity.getGroupsList());
        if (identity.hasTrustPolicy()) {
            next.setTrustPolicy(identity.getTrustPolicy());
        }
        return store(image, next.build());
    }

    static Outcome store(MetadataImage image, IdentityState identity) {
        AccessRules access = image.access();
        if (access.identities().size() >= MAX
                && access.identity(identity.getName()).isEmpty()) {
            return CommandRefusals.limit("There are " + MAX + " identities, which is the limit; delete some.");
        }
        Optional<String> unknown = identity.getGroupsList().stream()
                .filter(group -> access.identity(Callers.GROUP + group).isEmpty())
                .findFirst();
        return unknown.<Outcome>map(group -> notFound("There is no user group " + group + "."))
                .orElseGet(() -> Outcome.done(MetadataRecords.identity(identity)));
    }

    public static Outcome deleteIdentity(MetadataImage image, String name) {
        if (image.access().identity(name).isEmpty()) {
            return notFound("There is no identity " + name + ".");
        }
        boolean hasKeys = image.accessKeys().values().stream()
                .anyMatch(key -> !key.user().isEmpty() && name.equals(Callers.USER + key.user()));
        if (hasKeys) {
            return CommandRefusals.inUse(name + " has access keys; delete them first.");
        }
        // An Allow would outlive the identity, and removing a Deny with it could widen the access of a certificate.
        // The ACLs of User:admin belong to the administrator, and allow nothing to Kafka's admin while it does not
        // exist.
        Optional<String> principal = image.access().acls().all().stream()
                .filter(acl -> acl.getIdentity().equals(name)
                        || (!name.equals(Callers.KAFKA_ADMIN)
                                && AclValidation.secondUser(acl).equals(Optional.of(name))))
                .map(acl -> acl.getAcl().getPrincipal())
                .findFirst();
        if (principal.isPresent()) {
            return CommandRefusals.inUse(name + " has ACLs; delete them first with `millrace acl delete --principal '"
                    + principal.get() + "'`.");
        }
        Optional<String> member = image.access().identities().values().stream()
                .filter(other -> other.getGroupsList().stream().anyMatch(group -> name.equals(Callers.GROUP + group)))
                .map(IdentityState::getName)
                .findFirst();
        return member.<Outcome>map(other -> CommandRefusals.inUse(name + " has members, such as " + other + "."))
                .orElseGet(() -> Outcome.done(MetadataRecords.identityGone(name)));
    }

    public static Outcome putPolicy(MetadataImage image, PolicyState policy) {
        if (image.access().policies().size() >= MAX
                && !image.access().policies().containsKey(policy.getName())) {
            return CommandRefusals.limit("There are " + MAX + " policies, which is the limit; delete some.");
        }
        return Outcome.done(MetadataRecords.policy(policy.getName(), policy.getDocument()));
    }

    public static Outcome deletePolicy(MetadataImage image, String name) {
        if (!image.access().policies().containsKey(name)) {
            return notFound("There is no custom policy " + name + ".");
        }
        Optional<String> holder = image.access().identities().values().stream()
                .filter(identity -> identity.getPoliciesList().contains(name))
                .map(IdentityState::getName)
                .findFirst();
        return holder.<Outcome>map(who -> CommandRefusals.inUse("Policy " + name + " is attached to " + who + "."))
                .orElseGet(() -> Outcome.done(MetadataRecords.policyGone(name)));
    }

    private static Outcome notFound(String message) {
        return new Outcome.Refused(ErrorCode.RESOURCE_NOT_FOUND, message);
    }

    /** Remembers a console session that was signed out, and forgets those that have expired. */
    public static Outcome endSession(MetadataImage image, Stamp stamp, EndedSessionState session) {
        if (image.access().endedSessions().containsKey(session.getId())) {
            return Outcome.UNCHANGED;
        }
        List<MetadataRecord> records = new ArrayList<>();
        int ofOwner = 0;
        for (EndedSessionState other : image.access().endedSessions().values()) {
            if (other.getExpiresMillis() < stamp.nowMillis()) {
                records.add(MetadataRecords.endedSessionGone(other.getId()));
            } else if (other.getOwner().equals(session.getOwner())) {
                ofOwner++;
            }
        }
        if (ofOwner >= MAX_PER_OWNER || image.access().endedSessions().size() - records.size() >= MAX_SESSIONS) {
            return CommandRefusals.limit("Too many sessions were signed out in the last hours (at most " + MAX_PER_OWNER
                    + " of " + session.getOwner() + ", and " + MAX_SESSIONS
                    + " in all). Try again later, or delete the access key, which ends all its sessions.");
        }
        records.add(MetadataRecords.endedSession(session));
        return Outcome.done(records);
    }
}
