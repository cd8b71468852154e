package io.millrace.cli.access;

import com.google.common.collect.Sets;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.cli.resource.Declarations;
import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.IdentityDescription;
import io.millrace.common.auth.Callers;
import io.millrace.controller.access.AccessApi;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** A user, group or role in resource files. With a creation, the files define all its policies and groups; without, they only add. */
final class DeclaredIdentity extends Resource {

    private final String name;
    private final Set<String> policies = new LinkedHashSet<>();
    private final Set<String> groups = new LinkedHashSet<>();
    private boolean isCreated;

    /** An empty document stands for no trust policy. */
    private Optional<String> trustPolicy = Optional.empty();

    private Optional<String> password = Optional.empty();

    /** @param name with its kind, such as {@code user/shop} */
    DeclaredIdentity(String name) {
        super(name);
        this.name = name;
    }

    static DeclaredIdentity in(Declarations files, String name) {
        return files.changed(DeclaredIdentity.class, name, DeclaredIdentity::new);
    }

    DeclaredIdentity create(IdentityDescription identity, Optional<String> trust) {
        isCreated = true;
        policies.addAll(identity.policies());
        groups.addAll(identity.groups());
        trustPolicy = trustPolicy.or(() -> trust);
        return this;
    }

    void attach(String policy) {
        policies.add(policy);
    }

    void trust(String document) {
        trustPolicy = Optional.of(document);
    }

    void setPassword(String wanted) {
        if (wanted.isEmpty()) {
            throw CommandFailure.usage("the password is empty; choose a long one");
        }
        password = Optional.of(wanted);
    }

    @Override
    public Stage stage() {
        return Stage.IDENTITIES;
    }

    @Override
    public void check(Declarations files) {
        AccessApi.checkName(name);
        groups.forEach(group -> AccessApi.checkName(Callers.GROUP + group));
        if (trustPolicy.isPresent() && !name.startsWith(Callers.ROLE)) {
            throw CommandFailure.usage("only a role has a trust policy; write role/NAME");
        }
        trustPolicy.filter(it -> !it.isEmpty()).ifPresent(it -> PolicyDocument.checkNew(PolicyType.TRUST, it));
    }

    @Override
    public Turn turn(Lookups lookups) {
        AccessLists lists = AccessLists.of(lookups);
        if (name.equals(lists.caller())) {
            return Turn.LAST;
        }
        return name.startsWith(Callers.GROUP) && isChanging(lists) && lists.servesCaller(name) ? Turn.LATE : Turn.EARLY;
    }

    /** It must not get a policy or a group before that has its new permissions. */
    @Override
    public List<? extends Resource> prerequisites(Lookups lookups) {
        AccessLists lists = AccessLists.of(lookups);
        if (!isChanging(lists)) {
            return List.of();
        }
        List<Resource> first = new ArrayList<>();
        for (String source : Sets.difference(wantedSources(lookups), AccessLists.sources(name, lists::identity))) {
            lookups.files().find(DeclaredPolicy.class, source).ifPresent(first::add);
            lookups.files().find(DeclaredIdentity.class, source).ifPresent(first::add);
        }
        if (name.startsWith(Callers.GROUP)) {
            first.addAll(leaving(lookups, name));
        }
        return first;
    }

    /** Returns the identities that lose a policy or a group, and so must not see what it becomes. */
    static List<DeclaredIdentity> leaving(Lookups lookups, String source) {
        AccessLists lists = AccessLists.of(lookups);
        return lookups.files().all(DeclaredIdentity.class).stream()
                .filter(it -> it.isCreated
                        && AccessLists.sources(it.name, lists::identity).contains(source)
                        && !it.wantedSources(lookups).contains(source))
                .toList();
    }

    private Set<String> wantedSources(Lookups lookups) {
        AccessLists lists = AccessLists.of(lookups);
        return AccessLists.sources(
                name,
                other -> lookups.files()
                        .find(DeclaredIdentity.class, other)
                        .map(it -> it.wanted(lists))
                        .or(() -> lists.identity(other)));
    }

    private IdentityDescription wanted(AccessLists lists) {
        IdentityDescription base = lists.identity(name).filter(it -> !isCreated).orElseGet(this::empty);
        return new IdentityDescription(
                name,
                Stream.concat(base.policies().stream(), policies.stream())
                        .distinct()
                        .toList(),
                Stream.concat(base.groups().stream(), groups.stream())
                        .distinct()
                        .toList());
    }

    private IdentityDescription empty() {
        return new IdentityDescription(name, List.of(), List.of());
    }

    private boolean isChanging(AccessLists lists) {
        return (isCreated || !policies.isEmpty())
                && lists.identity(name)
                        .filter(it -> Set.copyOf(it.policies())
                                        .equals(Set.copyOf(wanted(lists).policies()))
                                && Set.copyOf(it.groups())
                                        .equals(Set.copyOf(wanted(lists).groups())))
                        .isEmpty();
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        if (isCreated || !policies.isEmpty() || trustPolicy.isPresent()) {
            comparePermissions(lookups, all);
        }
        password.ifPresent(it ->
                all.resend("the password", () -> lookups.cluster().access().setPassword(KafkaUsers.nameOf(name), it)));
    }

    /** Returns the wanted policies or groups, and those of the present ones that have a Deny. */
    private static List<String> withDenies(
            Lookups lookups, String kind, List<String> wanted, List<String> present, Differences all) {
        List<String> kept = new ArrayList<>(wanted);
        for (String source : present) {
            if (!wanted.contains(source) && Denies.keeps(lookups, kind + source)) {
                kept.add(source);
                all.needs("remove " + kind + source + ", which may have a Deny").leave(Denies.ADVICE + ".");
            }
        }
        return kept;
    }

    private void comparePermissions(Lookups lookups, Differences all) {
        AccessLists lists = AccessLists.of(lookups);
        if (lists.identity(name).isEmpty()) {
            if (!isCreated && password.isEmpty()) {
                throw CommandFailure.refused("it does not exist; add a line with `user create`");
            }
            all.needs("create it");
        }
        IdentityDescription present = lists.identity(name).orElseGet(this::empty);
        IdentityDescription wanted = new IdentityDescription(
                name,
                withDenies(lookups, "", wanted(lists).policies(), present.policies(), all),
                withDenies(lookups, Callers.GROUP, wanted(lists).groups(), present.groups(), all));
        String trusted = name.startsWith(Callers.ROLE) ? lists.trustPolicy(name) : "";
        Optional<String> newTrust = trustPolicy.filter(it -> !DeclaredPolicy.isSame(it, trusted));
        all.of("--policy", wanted, present, it -> new TreeSet<>(it.policies()))
                .of("--group", wanted, present, it -> new TreeSet<>(it.groups()))
                .ofHidden("--trust-policy", newTrust, Optional.empty())
                .applyWith(() -> {
                    lists.putIdentity(wanted, newTrust);
                    newTrust.filter(it -> !it.isEmpty())
                            .ifPresent(it -> UserCommand.warnOfOpenTrust(it, lookups.connection()));
                });
        if (isCreated && trustPolicy.isEmpty() && !trusted.isEmpty()) {
            all.needs("remove its trust policy")
                    .leave("More callers could then assume the role. Declare it with --trust-policy, or run "
                            + Differences.command("user", "trust", name, "--remove") + ".");
        }
    }
}
