package io.millrace.cli.access;

import io.millrace.access.acl.AclValidation;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.AccessClient;
import io.millrace.client.AclBinding;
import io.millrace.client.IdentityDescription;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Acls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace acl}. */
@Command(
        name = "acl",
        description = "Manage Kafka ACLs, which apply to every protocol together with policies.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"", "A call needs an Allow in an ACL or a policy. A Deny in either one overrides every Allow."})
public final class AclCommand {

    @Command(
            name = "create",
            description = "Create an ACL for each combination of the given principals, resources and operations.",
            footer = {
                "",
                "Examples:",
                "  millrace acl create --principal billing --operation Read --topic orders --group billing",
                "  millrace acl create --principal shop --operation Write,Create --topic shop. --prefixed",
                "  millrace acl create --principal Group:interns --operation All --topic salaries --deny"
            })
    int create(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin AclOptions options)
            throws IOException {
        List<AclBinding> acls = options.bindings();
        connection.declare(files -> acls.forEach(acl -> DeclaredAcls.add(files, acl)));
        return connection.run(cluster -> {
            cluster.access().createAcls(acls);
            noteUnknownUsers(connection, cluster.access(), acls);
            return show(output, acls);
        });
    }

    @Command(
            name = "list",
            description = "List all ACLs, or those that have the given values.",
            footer = {"", "Examples:", "  millrace acl list", "  millrace acl list --principal billing"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output, @Mixin AclOptions options)
            throws IOException {
        return connection.run(cluster -> {
            List<AclBinding> all = cluster.access().acls();
            List<AclBinding> selected = options.select(all);
            if (selected.isEmpty()) {
                connection.remark(all.isEmpty() ? "There are no ACLs." : "No ACL has these values.");
            }
            return show(output, selected);
        });
    }

    @Command(
            name = "delete",
            description = "Delete the ACLs that `millrace acl list` shows with the same options.",
            footer = {
                "",
                "Examples:",
                "  millrace acl delete --principal billing --topic orders",
                "  millrace acl delete --principal shop"
            })
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin AclOptions options,
            @Option(names = "--all", description = "Allow deleting without a principal or a resource.") boolean all)
            throws IOException {
        if (!all && !options.namesPrincipalOrResource()) {
            throw CommandFailure.usage("name a principal or a resource, or add --all to delete the ACLs of everyone");
        }
        return connection.run(cluster -> {
            List<AclBinding> selected = options.select(cluster.access().acls());
            if (selected.isEmpty()) {
                throw CommandFailure.refused("no ACL has these values; `millrace acl list` shows the existing ones");
            }
            List<AclBinding> deleted = new ArrayList<>();
            for (int from = 0; from < selected.size(); from += Acls.MAX_PER_CALL) {
                int to = Math.min(selected.size(), from + Acls.MAX_PER_CALL);
                deleted.addAll(cluster.access().deleteAcls(selected.subList(from, to)));
            }
            connection.remark("Deleted " + deleted.size() + (deleted.size() == 1 ? " ACL." : " ACLs."));
            return show(output, deleted);
        });
    }

    /** An ACL may precede its user, but more often the name is misspelled. */
    private static void noteUnknownUsers(ConnectionOptions connection, AccessClient access, List<AclBinding> acls) {
        Set<String> existing;
        try {
            existing =
                    access.identities().stream().map(IdentityDescription::name).collect(Collectors.toSet());
        } catch (MillraceException e) {
            // The ACLs are stored, and their author need not be allowed to list users.
            return;
        }
        acls.stream()
                .map(AclBinding::principal)
                .distinct()
                .filter(principal -> AclValidation.isUnknownUser(principal, existing))
                .forEach(principal -> connection.remark("The ACLs are stored, but " + principal
                        + " is not in `millrace user list`. Check the spelling, or create the user with"
                        + " `millrace user password set NAME FILE`."));
    }

    private static int show(OutputOption output, List<AclBinding> acls) {
        return output.print(
                acls.stream().map(AclCommand::json).toList(), () -> acls.isEmpty() ? List.of() : table(acls));
    }

    private static List<String> table(List<AclBinding> acls) {
        Table table = Table.of("PRINCIPAL", "EFFECT", "OPERATION", "TYPE", "NAME", "PATTERN", "HOST");
        acls.forEach(acl -> table.row(
                acl.principal(),
                acl.effect().name(),
                acl.operation().name(),
                acl.resourceType().name(),
                acl.resourceName(),
                acl.patternType().name(),
                acl.host()));
        return table.lines();
    }

    private static Map<String, Object> json(AclBinding acl) {
        Map<String, Object> json = Json.object();
        json.put("principal", acl.principal());
        json.put("effect", acl.effect().name());
        json.put("operation", acl.operation().name());
        json.put("resourceType", acl.resourceType().name());
        json.put("resourceName", acl.resourceName());
        json.put("patternType", acl.patternType().name());
        json.put("host", acl.host());
        return json;
    }
}
