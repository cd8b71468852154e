package io.millrace.raft.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;

/** Finds original classes of Ratis that hide the patched ones, as a leftover jar or an application's own dependency can. */
public final class PatchCheck {

    private static final String CLASS_LIST = "/META-INF/patched-ratis-classes.txt";

    private PatchCheck() {}

    /** Fails unless the loader finds the patched version of every class that has one. */
    public static void requirePatches(ClassLoader loader) throws IOException {
        try (InputStream list = PatchCheck.class.getResourceAsStream(CLASS_LIST)) {
            if (list == null) {
                throw new IOException(CLASS_LIST + " is missing. Put all of millrace-ratis on the class path.");
            }
            for (String name : new String(list.readAllBytes(), UTF_8).lines().toList()) {
                if (!Class.forName(name, false, loader).isAnnotationPresent(Patched.class)) {
                    throw new IOException(
                            loader.getResource(name.replace('.', '/') + ".class")
                                    + " is an unpatched class of Ratis, which can lose acknowledged records."
                                    + " Remove ratis-server and ratis-grpc from the class path, because millrace-ratis replaces them.");
                }
            }
        } catch (ClassNotFoundException e) {
            throw new IOException(e.getMessage() + " is missing. Put all of millrace-ratis on the class path.", e);
        }
    }
}
