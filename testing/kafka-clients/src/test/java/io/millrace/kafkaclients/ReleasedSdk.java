package io.millrace.kafkaclients;

import java.net.URL;
import java.net.URLClassLoader;

/** Loads the SDK of the latest release, and one class of the tests that calls it, in place of the current SDK. */
final class ReleasedSdk extends URLClassLoader {

    private final String program;

    ReleasedSdk(Class<?> program) {
        super(
                new URL[] {
                    ReleasedSdk.class.getResource("/released/sdk-cb149ec01.jar"),
                    program.getProtectionDomain().getCodeSource().getLocation()
                },
                program.getClassLoader());
        this.program = program.getName();
    }

    /** Returns a new instance of the class, which needs a public constructor without parameters. */
    Object newProgram() throws ReflectiveOperationException {
        return loadClass(program).getConstructor().newInstance();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.equals(program)
                && !name.startsWith("io.millrace.client.")
                && !name.startsWith("io.millrace.common.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}
