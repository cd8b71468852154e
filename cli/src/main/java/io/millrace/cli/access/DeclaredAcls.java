package io.millrace.cli.access;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Sets;
import io.millrace.access.acl.AclValidation;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.Human;
import io.millrace.client.AclBinding;
import io.millrace.client.AclBinding.Effect;
import io.millrace.client.AclBinding.Operation;
import io.millrace.client.AclBinding.PatternType;
import io.millrace.client.AclBinding.ResourceType;
import io.millrace.common.metadata.Acls;
import io.millrace.proto.api.v1.Acl;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The ACLs of one principal in resource files, which are the union of all lines. If the files create the principal, they define
 * all its ACLs, and otherwise those of the resources that they name.
 *
 * <p>This resource makes the changes that cannot widen access, and {@link Grants} makes the others after the identities have
 * changed. In between, the principal has no right that it has neither before nor afterward.
 */
final class DeclaredAcls extends Resource {

    private static final String USER = "User:";

    private record Target(ResourceType type, String name, PatternType pattern) {
        static Target of(AclBinding acl) {
            return new Target(acl.resourceType(), acl.resourceName(), acl.patternType());
        }

        boolean includes(Target other) {
            return type == other.type
                    && (equals(other)
                            || (pattern == PatternType.LITERAL
                                    ? name.equals(Acls.WILDCARD)
                                    : other.name.startsWith(name)));
        }
    }

    private final String holder;
    private final Set<AclBinding> wanted = new LinkedHashSet<>();
    private final Set<Target> targets = new HashSet<>();
    private boolean definesAll;

    private DeclaredAcls(String holder) {
        super("ACLs of " + holder);
        this.holder = holder;
    }

    static void add(Declarations files, AclBinding acl) {
        var unused = AclValidation.check(Acl.newBuilder()
                .setResourceType(Acl.ResourceType.valueOf(acl.resourceType().name()))
                .setResourceName(acl.resourceName())
                .setPatternType(Acl.PatternType.valueOf(acl.patternType().name()))
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(Acl.Operation.valueOf(acl.operation().name()))
                .setEffect(Acl.Effect.valueOf(acl.effect().name()))
                .build());
        DeclaredAcls acls = in(files, holder(acl));
        acls.wanted.add(acl);
        acls.targets.add(Target.of(acl));
    }

    static void defineAll(Declarations files, String identity) {
        in(files, identity).definesAll = true;
    }

    private static DeclaredAcls in(Declarations files, String holder) {
        DeclaredAcls acls = files.changed(DeclaredAcls.class, holder, DeclaredAcls::new);
        files.changed(Grants.class, holder, _ -> acls.new Grants());
        return acls;
    }

    /** Returns the identity of an ACL's principal, or the whole subject of a certificate, since several can share a name. */
    static String holder(AclBinding acl) {
        String principal = acl.principal();
        return Optional.of(principal)
                .filter(it -> it.startsWith(USER))
                .flatMap(it -> KafkaUsers.subject(it.substring(USER.length())))
                .filter(subject -> !KafkaUsers.isCommonNameOnly(subject))
                .orElseGet(() -> AclValidation.identities(principal).getFirst());
    }

    @Override
    public Stage stage() {
        return Stage.REVOCATIONS;
    }

    /** ACLs on the cluster decide who may change ACLs. */
    @Override
    public Turn turn(Lookups lookups) {
        AccessLists lists = AccessLists.of(lookups);
        Set<AclBinding> present = lists.acls(holder);
        boolean narrowsCluster = Stream.concat(
                        surplus(present).stream().filter(acl -> acl.effect() == Effect.ALLOW),
                        missing(present).stream().filter(acl -> acl.effect() == Effect.DENY))
                .anyMatch(acl -> acl.resourceType() == ResourceType.CLUSTER);
        return narrowsCluster
                        && (holder.equals(Acls.WILDCARD) || holder.equals(lists.caller()) || lists.servesCaller(holder))
                ? Turn.LAST
                : Turn.EARLY;
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        compare(lookups, all, false);
    }

    /** Additions come first, so that a right which the principal keeps is never interrupted. */
    private void compare(Lookups lookups, Differences all, boolean widens) {
        AccessLists lists = AccessLists.of(lookups);
        Set<AclBinding> present = lists.acls(holder);
        List<AclBinding> added = missing(present).stream()
                .filter(acl -> widens == (acl.effect() == Effect.ALLOW && !isAllowedBy(present, acl)))
                .toList();
        added.forEach(acl -> all.needs("add " + text(acl)));
        all.applyWith(() -> lists.createAcls(added));
        List<AclBinding> removed = surplus(present).stream()
                .filter(acl -> widens == (acl.effect() == Effect.DENY || isAllowedBy(wanted, acl)))
                .toList();
        List<AclBinding> deleted = new ArrayList<>();
        for (AclBinding acl : removed) {
            if (acl.effect() == Effect.DENY && !lookups.removesProtections()) {
                all.needs("remove " + text(acl)).leave(Denies.ADVICE + ", or run " + deletion(acl) + ".");
            } else {
                deleted.add(acl);
            }
        }
        deleted.forEach(acl -> all.needs("remove " + text(acl)));
        all.applyWith(() -> lists.deleteAcls(deleted));
    }

    private static String deletion(AclBinding acl) {
        List<String> words = new ArrayList<>(List.of("acl", "delete", "--principal", acl.principal()));
        words.addAll(options(acl));
        words.addAll(acl.host().equals(Acls.WILDCARD) ? List.of("--host", Acls.WILDCARD) : List.of());
        return Differences.command(words.toArray(String[]::new));
    }

    private List<AclBinding> missing(Set<AclBinding> present) {
        return List.copyOf(Sets.difference(wanted, present));
    }

    private List<AclBinding> surplus(Set<AclBinding> present) {
        return Sets.difference(present, wanted).stream().filter(this::defines).toList();
    }

    private boolean defines(AclBinding acl) {
        return definesAll || targets.contains(Target.of(acl));
    }

    private static boolean isAllowedBy(Set<AclBinding> acls, AclBinding acl) {
        return acls.stream()
                .anyMatch(it -> it.effect() == Effect.ALLOW
                        && (it.operation() == Operation.ALL || it.operation() == acl.operation())
                        && (it.host().equals(Acls.WILDCARD) || it.host().equals(acl.host()))
                        && Target.of(it).includes(Target.of(acl)));
    }

    private static String text(AclBinding acl) {
        return String.join(" ", options(acl));
    }

    /** Returns the options of {@code acl create}, without the principal. */
    private static List<String> options(AclBinding acl) {
        List<String> words = new ArrayList<>(List.of(option(acl.effect()), "--operation"));
        words.add(CaseFormat.UPPER_UNDERSCORE.to(
                CaseFormat.UPPER_CAMEL, acl.operation().name()));
        words.add(option(acl.resourceType()));
        if (acl.resourceType() != ResourceType.CLUSTER) {
            words.add(acl.resourceName());
        }
        if (acl.patternType() == PatternType.PREFIXED) {
            words.add("--prefixed");
        }
        if (!acl.host().equals(Acls.WILDCARD)) {
            words.addAll(List.of("--host", acl.host()));
        }
        return words;
    }

    private static String option(Enum<?> constant) {
        return "--" + CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_HYPHEN, constant.name());
    }

    /** The changes that may widen the principal's access. */
    private final class Grants extends Resource {

        private boolean hasWarned;

        Grants() {
            super(DeclaredAcls.this.title());
        }

        @Override
        public Stage stage() {
            return Stage.GRANTS;
        }

        /** An Allow may rely on a Deny: its own, that of everybody, or one in the identity's policies. */
        @Override
        public List<? extends Resource> prerequisites(Lookups lookups) {
            Set<AclBinding> present = AccessLists.of(lookups).acls(holder);
            if (missing(present).isEmpty() && surplus(present).isEmpty()) {
                return List.of();
            }
            Stream<Resource> others = Stream.<Resource>concat(
                            lookups.files().find(DeclaredAcls.class, Acls.WILDCARD).stream(),
                            lookups.files().find(DeclaredIdentity.class, holder).stream())
                    .filter(it -> it.turn(lookups) != Turn.LAST);
            return Stream.concat(Stream.of(DeclaredAcls.this), others).toList();
        }

        @Override
        public void compare(Lookups lookups, Differences all) {
            DeclaredAcls.this.compare(lookups, all, true);
            List<AclBinding> others = AccessLists.of(lookups).acls(holder).stream()
                    .filter(acl -> !defines(acl))
                    .toList();
            for (AclBinding acl : others) {
                Target other = Target.of(acl);
                if (targets.stream().anyMatch(other::includes) && !isAllowedByFiles(acl)) {
                    all.needs("remove " + text(acl))
                            .leave("It covers a resource of these files, but also others, and the files do not create "
                                    + holder + ". Declare it too, or run "
                                    + deletion(acl) + ".");
                }
            }
            if (!others.isEmpty() && !hasWarned) {
                hasWarned = true;
                lookups.connection()
                        .warn(holder + " keeps " + Human.count(others.size(), "ACL")
                                + " on resources that the files do not name.");
            }
        }

        private boolean isAllowedByFiles(AclBinding acl) {
            return acl.effect() == Effect.ALLOW && isAllowedBy(wanted, acl);
        }
    }
}
