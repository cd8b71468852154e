package io.millrace.cli.access;

import io.millrace.access.acl.AclValidation;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.AccessClient;
import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace user}. */
@Command(
        name = "user",
        description = "Manage users, certificate identities and groups, and the policies attached to them.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = PasswordCommand.class,
        footer = {
            "",
            "A NAME without a slash is a user. Create access keys for a user with `millrace "
                    + "access-key create --user NAME`.",
            "",
            "certificate/NAME is a caller that presents a client certificate with that name. "
                    + "oidc/ISSUER/NAME is a caller with a token from an identity provider. group/NAME is a "
                    + "group; its members are assigned here or by the identity provider. role/NAME is a role "
                    + "for which AWS clients can get temporary credentials."
        })
public final class UserCommand {

    private static final String NAME = "A user name, role/NAME, certificate/NAME, oidc/ISSUER/NAME or group/NAME.";

    @Command(
            name = "create",
            description = "Create a user or group.",
            footer = {
                "",
                "Examples:",
                "  millrace user create billing --policy Consumer",
                "  millrace user create group/shops --policy Producer",
                "  millrace user create shop-7 --group shops"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Option(
                            names = "--policy",
                            paramLabel = "POLICY",
                            split = ",",
                            description = "Policies to attach. `millrace policy list` shows the available ones.")
                    List<String> policies,
            @Option(names = "--group", paramLabel = "GROUP", split = ",", description = "Groups to add the user to.")
                    List<String> groups,
            @Option(
                            names = "--trust-policy",
                            paramLabel = "FILE",
                            description = "For a role: who may assume it, in AWS IAM format, or - for standard input.")
                    Optional<String> trustFile,
            @Mixin IfNotExists ifNotExists)
            throws IOException {
        Optional<String> trust = trustPolicy(trustFile, connection);
        String full = full(name);
        IdentityDescription made = new IdentityDescription(full, orNone(policies), orNone(groups));
        connection.declare(files -> {
            files.created(DeclaredIdentity.class, full, DeclaredIdentity::new).create(made, trust);
            DeclaredAcls.defineAll(files, full);
        });
        return connection.run(cluster -> {
            Optional<IdentityDescription> existing = find(cluster.access(), full);
            if (existing.isPresent()) {
                if (!ifNotExists.isWanted()) {
                    throw CommandFailure.refused(
                            full + " already exists; use `millrace user attach` to add policies to it");
                }
                ifNotExists.report(connection, cluster, new DeclaredIdentity(full).create(made, trust));
                return show(output, existing.get());
            }
            trust.ifPresentOrElse(
                    document -> cluster.access().putRole(made, document),
                    () -> cluster.access().putIdentity(made));
            trust.ifPresent(document -> warnOfOpenTrust(document, connection));
            if (made.policies().isEmpty() && made.groups().isEmpty()) {
                connection.remark(
                        full + " has no permissions yet. Grant some with `millrace user attach " + name + " POLICY`.");
            }
            return show(output, made);
        });
    }

    @Command(
            name = "list",
            description = "List the users and groups with their policies and the number of ACLs that name them.",
            footer = {"", "Examples:", "  millrace user list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<IdentityDescription> all = cluster.access().identities();
            if (all.isEmpty()) {
                connection.remark("There are no users. Access keys without a user have all permissions.");
            }
            Optional<Map<String, Long>> acls = aclCounts(connection, cluster.access());
            Table table = Table.of("NAME", "POLICIES", "GROUPS", ">ACLS");
            List<Map<String, Object>> entries = new ArrayList<>();
            for (IdentityDescription identity : all) {
                Optional<Long> count = acls.map(counts -> counts.getOrDefault(identity.name(), 0L));
                table.row(
                        identity.name(),
                        String.join(", ", identity.policies()),
                        String.join(", ", identity.groups()),
                        count.map(String::valueOf).orElse("?"));
                Map<String, Object> json = Json.of(identity);
                count.ifPresent(known -> json.put("acls", known));
                entries.add(json);
            }
            return output.print(entries, () -> all.isEmpty() ? List.of() : table.lines());
        });
    }

    /** Returns the number of ACLs by identity, unless the caller cannot list them. */
    private static Optional<Map<String, Long>> aclCounts(ConnectionOptions connection, AccessClient access) {
        try {
            Map<String, Long> counts =
                    AclValidation.countByIdentity(access.acls().stream().map(AclBinding::principal));
            if (counts.containsKey(Acls.WILDCARD)) {
                connection.remark("The ACLs of User:* also apply to every user; `millrace acl list` shows them.");
            }
            return Optional.of(counts);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            connection.remark("The ACLs are not counted: " + e.getMessage());
            return Optional.empty();
        }
    }

    @Command(
            name = "attach",
            description = "Attach a policy to a user or group.",
            footer = {"", "Examples:", "  millrace user attach billing ReadOnly"})
    int attach(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Attachment attachment)
            throws IOException {
        connection.declare(
                files -> DeclaredIdentity.in(files, full(attachment.name)).attach(attachment.policy));
        return attachment.change(connection, output, (identity, policies) -> {
            if (!policies.contains(attachment.policy)) {
                policies.add(attachment.policy);
            }
        });
    }

    @Command(
            name = "detach",
            description = "Detach a policy from a user or group.",
            footer = {"", "Examples:", "  millrace user detach billing ReadOnly"})
    int detach(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Attachment attachment)
            throws IOException {
        return attachment.change(connection, output, (identity, policies) -> {
            if (!policies.remove(attachment.policy)) {
                throw CommandFailure.refused(
                        identity + " does not have policy " + attachment.policy + "; it has " + policies);
            }
        });
    }

    @Command(
            name = "join",
            description = "Add a user to a group.",
            footer = {"", "Examples:", "  millrace user join ada analysts"})
    int join(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Membership membership)
            throws IOException {
        return membership.change(connection, output, true);
    }

    @Command(
            name = "leave",
            description = "Remove a user from a group.",
            footer = {"", "Examples:", "  millrace user leave ada analysts"})
    int leave(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin Membership membership)
            throws IOException {
        return membership.change(connection, output, false);
    }

    @Command(
            name = "trust",
            description = "Show, set or remove the trust policy of a role, which says who may assume it.",
            footer = {
                "",
                "Examples:",
                "  millrace user trust role/reader",
                "  millrace user trust role/reader trust.json"
            })
    int trust(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(index = "0", paramLabel = "ROLE", description = "The role, as role/NAME.") String name,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "FILE",
                            description = "The new trust policy in AWS IAM format, or - for standard input.")
                    Optional<String> file,
            @Option(
                            names = "--remove",
                            description =
                                    "Remove the trust policy. Anybody whose policies name an STS action on the role may then assume it.")
                    boolean remove)
            throws IOException {
        if (!name.startsWith(Callers.ROLE)) {
            throw CommandFailure.usage("'" + name + "' is not a role; write role/NAME.");
        }
        if (remove && file.isPresent()) {
            throw CommandFailure.usage("Either name a file or use --remove.");
        }
        Optional<String> change = remove ? Optional.of("") : trustPolicy(file, connection);
        connection.declare(files -> change.ifPresent(DeclaredIdentity.in(files, name)::trust));
        return connection.run(cluster -> {
            IdentityDescription role = existing(cluster.access(), name);
            change.ifPresent(document -> cluster.access().putRole(role, document));
            change.filter(document -> !remove).ifPresent(document -> warnOfOpenTrust(document, connection));
            String document =
                    change.orElseGet(() -> cluster.access().trustPolicies().getOrDefault(name, ""));
            List<String> shown = change.isPresent()
                    ? List.of("the trust policy of " + name + " is stored")
                    : document.lines().toList();
            return output.print(
                    Map.of("name", name, "trustPolicy", document),
                    () -> document.isEmpty() ? List.of(name + " has no trust policy") : shown);
        });
    }

    static void warnOfOpenTrust(String document, ConnectionOptions connection) {
        for (String issuer : PolicyDocument.parse(PolicyType.TRUST, document).unconditionalIssuers()) {
            connection.warn("Every token of " + issuer + " that the servers accept can assume this role. To limit that,"
                    + " add a Condition on " + issuer + ":sub.");
        }
    }

    /** An empty file must not remove a trust policy. */
    private static Optional<String> trustPolicy(Optional<String> file, ConnectionOptions connection)
            throws IOException {
        if (file.isEmpty()) {
            return Optional.empty();
        }
        String document = DocumentFile.read(file.get(), connection.terminal().in());
        if (document.isBlank()) {
            throw CommandFailure.usage(
                    "The trust policy in " + file.get() + " is empty; write a JSON object with Version and Statement.");
        }
        return Optional.of(document);
    }

    @Command(
            name = "delete",
            description = "Delete a user or group, which revokes all of its permissions.",
            footer = {"", "Examples:", "  millrace user delete billing"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = NAME) String name)
            throws IOException {
        return connection.run(cluster -> {
            cluster.access().deleteIdentity(full(name));
            return output.print(
                    Map.of("name", full(name), "status", "DELETED"), () -> List.of(full(name) + " is deleted"));
        });
    }

    @Command(
            name = "whoami",
            description = "Show the identity that the servers authenticate this command as.",
            footer = {"", "Examples:", "  millrace user whoami --access-key MRAK2ZJ3QWERTYUIOPAS"})
    int whoami(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            String caller = cluster.access().caller();
            return output.print(Map.of("name", caller), () -> List.of(caller));
        });
    }

    @Command(
            name = "import",
            description = "Import the SCRAM users of a Kafka cluster with their passwords.",
            footer = {"", "Examples:", "  millrace user import metadata.txt"})
    int importUsers(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(
                            paramLabel = "FILE",
                            description =
                                    "Output of `kafka-dump-log --cluster-metadata-decoder`, or - for standard input.")
                    String file,
            @Option(
                            names = "--overwrite",
                            description = "Also import users that exist here. They keep their permissions.")
                    boolean overwrite)
            throws IOException {
        return new UserImport(connection, output, file, overwrite).run();
    }

    /** One policy of one user or group. */
    static final class Attachment {

        @Parameters(index = "0", paramLabel = "NAME", description = NAME)
        private String name = "";

        @Parameters(index = "1", paramLabel = "POLICY", description = "Name of the policy.")
        private String policy = "";

        /** @param change of the policies that the identity with the name has */
        int change(ConnectionOptions connection, OutputOption output, BiConsumer<String, List<String>> change)
                throws IOException {
            return connection.run(cluster -> {
                IdentityDescription before = existing(cluster.access(), name);
                List<String> policies = new ArrayList<>(before.policies());
                change.accept(before.name(), policies);
                IdentityDescription after = new IdentityDescription(before.name(), policies, before.groups());
                cluster.access().putIdentity(after);
                return show(output, after);
            });
        }
    }

    /** One group of one user. */
    static final class Membership {

        @Parameters(index = "0", paramLabel = "NAME", description = NAME)
        private String name = "";

        @Parameters(index = "1", paramLabel = "GROUP", description = "Name of the group, without group/.")
        private String given = "";

        int change(ConnectionOptions connection, OutputOption output, boolean joins) throws IOException {
            String group = given.startsWith(Callers.GROUP) ? given.substring(Callers.GROUP.length()) : given;
            return connection.run(cluster -> {
                IdentityDescription before = existing(cluster.access(), name);
                List<String> groups = new ArrayList<>(before.groups());
                if (joins && !groups.contains(group)) {
                    groups.add(group);
                } else if (!joins && !groups.remove(group)) {
                    throw CommandFailure.refused(before.name() + " is not in group " + group + "; it is in " + groups);
                }
                IdentityDescription after = new IdentityDescription(before.name(), before.policies(), groups);
                cluster.access().putIdentity(after);
                return show(output, after);
            });
        }
    }

    private static IdentityDescription existing(AccessClient access, String name) {
        return find(access, full(name))
                .orElseThrow(() -> CommandFailure.refused(
                        "there is no " + full(name) + "; `millrace user create " + name + "` creates it"));
    }

    private static Optional<IdentityDescription> find(AccessClient access, String name) {
        return access.identities().stream().filter(it -> it.name().equals(name)).findFirst();
    }

    /** A name that does not begin with its kind is a user's. */
    static String full(String name) {
        return Callers.hasKind(name) ? name : Callers.USER + name;
    }

    /** What picocli leaves out is null. */
    private static List<String> orNone(List<String> given) {
        return Optional.ofNullable(given).orElse(List.of());
    }

    private static int show(OutputOption output, IdentityDescription identity) {
        return output.print(Json.of(identity), () -> table(List.of(identity)));
    }

    private static List<String> table(List<IdentityDescription> identities) {
        Table table = Table.of("NAME", "POLICIES", "GROUPS");
        identities.forEach(
                it -> table.row(it.name(), String.join(", ", it.policies()), String.join(", ", it.groups())));
        return table.lines();
    }
}
