package io.millrace.controller.kafkagroup.state;

/** A group request was rejected. Rejections are a normal part of the protocols, so there is no stack trace. */
public final class GroupException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final GroupError error;

    GroupException(GroupError error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    public GroupError error() {
        return error;
    }

    public static GroupException unknownMember(String memberId) {
        return GroupError.UNKNOWN_MEMBER_ID.because("The group has no member '" + memberId + "'. Join it again.");
    }

    public static GroupException fencedInstance(String instanceId) {
        return GroupError.FENCED_INSTANCE_ID.because("Another member has joined with the group.instance.id '"
                + instanceId + "'. Give each consumer its own.");
    }

    public static GroupException illegalGeneration(int given, int current) {
        return GroupError.ILLEGAL_GENERATION.because(
                "The group is in generation " + current + ", not " + given + ". Join it again.");
    }

    public static GroupException rebalancing() {
        return GroupError.REBALANCE_IN_PROGRESS.because("The group is rebalancing. Join it again.");
    }

    public static GroupException notFound(String group) {
        return GroupError.GROUP_ID_NOT_FOUND.because("The Kafka group '" + group + "' does not exist.");
    }

    /** Rejects a request for a share group that names another kind of group, or the reverse. */
    public static GroupException otherKind(String group, boolean isShareGroup) {
        return GroupError.GROUP_ID_NOT_FOUND.because("The group '" + group + "' is " + (isShareGroup ? "" : "not ")
                + "a share group. Choose another group.id.");
    }
}
