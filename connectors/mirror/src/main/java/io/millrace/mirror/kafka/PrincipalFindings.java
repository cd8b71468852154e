package io.millrace.mirror.kafka;

import io.millrace.access.acl.AclValidation;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.metadata.Acls;
import io.millrace.mirror.migration.Finding;
import io.millrace.proto.api.v1.Acl;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Finds the principals of Kafka's ACLs that could stand for other callers in Millrace, or for none. Pure. */
final class PrincipalFindings {
    private static final int MAX_LISTED = 20;

    private enum Difference {
        LONGER_SUBJECT("also match certificates with a longer subject, unless the servers have"
                + " tls.principal-mapping-rules, such as DEFAULT"),
        SPELLING("are not written as Kafka prints subjects, so they may match a certificate only in Millrace"),
        RESERVED("have a meaning of their own in Millrace, so check whom they name in docs/operate/kafka-acls.md"),
        USER("match the users of these names, so import their passwords, or map their certificates or"
                + " tokens to users");

        private final String text;

        Difference(String text) {
            this.text = text;
        }
    }

    private PrincipalFindings() {}

    static List<Finding> of(List<Acl> acls) {
        Map<Difference, Set<String>> principals = new EnumMap<>(Difference.class);
        for (Acl acl : acls) {
            difference(acl)
                    .ifPresent(kind -> principals
                            .computeIfAbsent(kind, absent -> new TreeSet<>())
                            .add(acl.getPrincipal()));
        }
        return principals.entrySet().stream()
                .map(entry -> finding(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static Optional<Difference> difference(Acl acl) {
        String name = AclValidation.user(acl).orElse("");
        if (name.equals(Acls.WILDCARD) || name.equals("ANONYMOUS")) {
            return Optional.empty();
        }
        Optional<String> subject = KafkaUsers.subject(name);
        if (subject.isEmpty()) {
            return Optional.of(
                    KafkaUsers.user(name).isPresent() && !name.equals("admin") ? Difference.USER : Difference.RESERVED);
        }
        if (!subject.get().equals(name)) {
            return Optional.of(Difference.SPELLING);
        }
        return KafkaUsers.isCommonNameOnly(name) || acl.getEffect() == Acl.Effect.DENY
                ? Optional.of(Difference.LONGER_SUBJECT)
                : Optional.empty();
    }

    private static Finding finding(Difference kind, Set<String> principals) {
        String listed = principals.stream().limit(MAX_LISTED).collect(Collectors.joining("; "));
        String more = principals.size() > MAX_LISTED ? "; and " + (principals.size() - MAX_LISTED) + " more" : "";
        String text = "These principals " + kind.text + ": " + listed + more + ".";
        return kind == Difference.USER ? Finding.note(text) : Finding.warning(text);
    }
}
