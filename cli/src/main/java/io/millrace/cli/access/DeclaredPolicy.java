package io.millrace.cli.access;

import io.millrace.cli.resource.Differences;
import io.millrace.cli.resource.Lookups;
import io.millrace.cli.resource.Resource;
import io.millrace.controller.access.AccessApi;
import java.util.List;

/** A policy in resource files. The last line with its name counts. */
final class DeclaredPolicy extends Resource {

    private final String name;
    private String document = "";

    DeclaredPolicy(String name) {
        super("Policy '" + name + "'");
        this.name = name;
    }

    void put(String wanted) {
        AccessApi.checkPolicy(name, wanted);
        document = wanted;
    }

    /** A checkout on another system may have other line ends. */
    static boolean isSame(String document, String other) {
        return document.strip().lines().toList().equals(other.strip().lines().toList());
    }

    @Override
    public Stage stage() {
        return Stage.IDENTITIES;
    }

    @Override
    public Turn turn(Lookups lookups) {
        return isReplaced(lookups) && AccessLists.of(lookups).servesCaller(name) ? Turn.LATE : Turn.EARLY;
    }

    @Override
    public List<? extends Resource> prerequisites(Lookups lookups) {
        return isReplaced(lookups) ? DeclaredIdentity.leaving(lookups, name) : List.of();
    }

    private boolean isReplaced(Lookups lookups) {
        return AccessLists.of(lookups)
                .policy(name)
                .filter(it -> !isSame(document, it))
                .isPresent();
    }

    @Override
    public void compare(Lookups lookups, Differences all) {
        AccessLists lists = AccessLists.of(lookups);
        if (lists.policy(name).isEmpty()) {
            all.needs("create it");
        } else if (isReplaced(lookups)) {
            all.needs("replace its document");
        }
        all.applyWith(() -> lists.putPolicy(name, document));
    }
}
