package io.millrace.server;

import io.millrace.common.error.SafeText;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the other accounts of a machine out of a new or restored server that an operator starts. Development clusters do not use it. */
public final class LocalAccounts {

    private static final Logger LOG = LoggerFactory.getLogger(LocalAccounts.class);

    private LocalAccounts() {}

    /**
     * Returns a warning if a server that has run before serves every local account, although nobody asked for that. Its clients may
     * have no keys, so it keeps running.
     *
     * @throws StartException if a new or restored server would do so
     */
    public static Optional<String> check(ServerConfig config) {
        if (config.isExposed() || config.security().authentication() != Authentication.AUTOMATIC) {
            return Optional.empty();
        }
        String problem = "security.authentication is automatic, which lets every account of this machine read records"
                + " and create an administrator's key; set it to required"
                + (config.cluster().secret().isEmpty() ? " and set cluster.secret" : "")
                + ", or to optional if you trust them all";
        if (DataDirectory.isNew(config.data().dir())) {
            throw new StartException(problem);
        }
        return Optional.of(problem);
    }

    /**
     * Does the {@link #check}, and closes a new data directory to all but its owner and its group.
     *
     * @throws StartException if the check fails
     */
    public static void keepOut(ServerConfig config) {
        check(config).ifPresent(warning -> LOG.warn("{}", SafeText.of(warning)));
        if (DataDirectory.isNew(config.data().dir())) {
            DataDirectory.closeToOthers(config.data().dir());
        }
    }
}
