package io.millrace.controller.access.command;

import io.millrace.common.metadata.Acls;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.AclFilter;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.CreateAclsCommand;
import io.millrace.proto.storage.v1.DeleteAclsCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.List;

/** The commands that add and remove ACLs, and their handlers. ACLs are validated before they enter the log. */
public final class AclCommands {

    /** Every server holds all ACLs in memory, and one response can list them all. */
    public static final int MAX_ACLS = 20_000;

    private AclCommands() {}

    public static MetadataEntry create(List<AclState> acls) {
        return MetadataEntry.newBuilder()
                .setCreateAcls(CreateAclsCommand.newBuilder().addAllAcls(acls))
                .build();
    }

    /** Returns a command whose response is {@link Response.AclsDeleted}. */
    public static MetadataEntry delete(List<AclFilter> filters) {
        return MetadataEntry.newBuilder()
                .setDeleteAcls(DeleteAclsCommand.newBuilder().addAllFilters(filters))
                .build();
    }

    public static Outcome handle(MetadataImage image, CreateAclsCommand command) {
        Acls acls = image.access().acls();
        List<MetadataRecord> added = command.getAclsList().stream()
                .filter(state -> !acls.contains(state.getAcl()))
                .distinct()
                .map(MetadataRecords::acl)
                .toList();
        if (acls.size() + added.size() > MAX_ACLS) {
            return CommandRefusals.limit(
                    "The cluster has " + acls.size() + " ACLs, and " + added.size() + " more would exceed the limit of "
                            + MAX_ACLS + ". Delete some, or replace them with prefixed ones.");
        }
        return Outcome.done(added);
    }

    public static Outcome handle(MetadataImage image, DeleteAclsCommand command) {
        List<List<Acl>> selected = image.access().acls().select(command.getFiltersList(), MAX_ACLS + 1);
        if (selected.stream().mapToInt(List::size).sum() > MAX_ACLS) {
            return CommandRefusals.limit("The filters overlap, and together select more than " + MAX_ACLS
                    + " ACLs. Send fewer filters at a time.");
        }
        return new Outcome.Accepted(
                selected.stream()
                        .flatMap(List::stream)
                        .distinct()
                        .map(MetadataRecords::aclGone)
                        .toList(),
                new Response.AclsDeleted(selected));
    }
}
