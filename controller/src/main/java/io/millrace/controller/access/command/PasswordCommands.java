package io.millrace.controller.access.command;

import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.storage.v1.AlterPasswordsCommand;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.PasswordState;
import io.millrace.proto.storage.v1.ResealPasswordsCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The commands that change passwords, and their handlers. Credentials are validated and sealed before they enter the log. */
public final class PasswordCommands {
    private PasswordCommands() {}

    public static MetadataEntry alter(AlterPasswordsCommand command) {
        return MetadataEntry.newBuilder().setAlterPasswords(command).build();
    }

    public static MetadataEntry reseal(ResealPasswordsCommand command) {
        return MetadataEntry.newBuilder().setResealPasswords(command).build();
    }

    public static Outcome handle(MetadataImage image, AlterPasswordsCommand command) {
        if (image.accessKey(command.getUser()).isPresent()) {
            return CommandRefusals.invalid(
                    command.getUser() + " is the ID of an access key; manage it with `millrace access-key`.");
        }
        String name = Callers.USER + command.getUser();
        IdentityState.Builder user = image.access()
                .identity(name)
                .map(IdentityState::toBuilder)
                .orElseGet(() -> IdentityState.newBuilder().setName(name));
        Map<String, PasswordState> passwords = new TreeMap<>();
        user.getPasswordsList().forEach(password -> passwords.put(password.getMechanism(), password));
        if ((command.getRemoveAll() && passwords.isEmpty())
                || !passwords.keySet().containsAll(command.getRemoveList())) {
            return new Outcome.Refused(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    name + " has no such password; `millrace user password list` shows the passwords.");
        }
        passwords
                .keySet()
                .removeIf(mechanism ->
                        command.getRemoveAll() || command.getRemoveList().contains(mechanism));
        for (PasswordState password : command.getSetList()) {
            passwords.merge(
                    password.getMechanism(),
                    password,
                    (before, next) -> next.toBuilder().setUid(before.getUid()).build());
        }
        return AccessHandlers.store(
                image, user.clearPasswords().addAllPasswords(passwords.values()).build());
    }

    public static Outcome handle(MetadataImage image, ResealPasswordsCommand command) {
        List<MetadataRecord> records = new ArrayList<>();
        for (int i = 0; i < command.getBeforeCount(); i++) {
            IdentityState before = command.getBefore(i);
            if (image.access().identity(before.getName()).equals(Optional.of(before))) {
                records.add(MetadataRecords.identity(command.getAfter(i)));
            }
        }
        return Outcome.done(records);
    }
}
