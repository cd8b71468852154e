package io.millrace.access.acl;

import io.millrace.access.Permission;
import io.millrace.proto.api.v1.Acl.Operation;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names ACLs for the manual. */
public final class AclOperations {

    private AclOperations() {}

    /** Returns the operations that correspond to a permission's action, such as "Read on Topic". */
    public static Stream<String> allowing(Permission permission) {
        return AclTarget.of(permission.action(), permission.resource()).stream()
                .filter(target -> target.operation() != Operation.OPERATION_UNSPECIFIED)
                .map(target -> camelCase(target.operation()) + " on " + camelCase(target.type()));
    }

    private static String camelCase(Enum<?> constant) {
        return Stream.of(constant.name().split("_"))
                .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining());
    }
}
