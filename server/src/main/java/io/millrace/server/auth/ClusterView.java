package io.millrace.server.auth;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.server.config.Authentication;
import java.util.function.Supplier;

/** What callers' proofs are judged by: the settings in force, and what this server knows of the cluster. Thread-safe. */
final class ClusterView {

    private final Supplier<MetadataImage> image;
    private final Supplier<Authentication> setting;
    private final boolean exposed;

    /** @param exposed whether other machines can reach the gRPC port */
    ClusterView(Supplier<MetadataImage> image, Supplier<Authentication> setting, boolean exposed) {
        this.image = image;
        this.setting = setting;
        this.exposed = exposed;
    }

    /** What becomes of calls without proof; never AUTOMATIC. */
    Authentication anonymousCalls() {
        Authentication set = setting.get();
        if (set != Authentication.AUTOMATIC) {
            return set;
        }
        if (!exposed) {
            return Authentication.OPTIONAL;
        }
        return cluster().isMadeWithAuthentication() ? Authentication.REQUIRED : Authentication.REPORT;
    }

    /** Whether the operator has left it to the server what becomes of calls without proof. */
    boolean isAutomatic() {
        return setting.get() == Authentication.AUTOMATIC;
    }

    boolean isExposed() {
        return exposed;
    }

    private ClusterInfo cluster() {
        return known(image).cluster();
    }

    /** @throws MillraceException NO_LEADER while this server has heard nothing of the cluster; callers try another one */
    static MetadataImage known(Supplier<MetadataImage> image) {
        MetadataImage now = image.get();
        if (now.version() == 0) {
            throw ClusterInfo.notLoaded();
        }
        return now;
    }
}
