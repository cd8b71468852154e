package io.millrace.cli.migrate;

import io.millrace.cli.terminal.CommandFailure;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Provides what Kafka's clients need for a login besides their properties. */
final class KafkaLogins {
    private static final String OAUTH = "sasl.oauthbearer.";

    private KafkaLogins() {}

    /** Creates clients that find classes in the given jars. The jars stay open until the process ends. */
    static <T> T with(List<Path> jars, Map<String, String> settings, Supplier<T> clients) throws IOException {
        allow("urls", ".url", settings);
        allow("files", ".file", settings);
        List<URL> urls = new ArrayList<>();
        for (Path jar : jars) {
            if (!Files.isRegularFile(jar)) {
                throw CommandFailure.usage("--login-jar " + jar + " is not a file. Give the path of a jar.");
            }
            urls.add(jar.toUri().toURL());
        }
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(new JarsFirst(urls));
        try {
            return clients.get();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Kafka's lists of allowed URLs and files protect services that take properties from others. These are the user's own. */
    private static void allow(String list, String suffix, Map<String, String> settings) {
        String named = settings.entrySet().stream()
                .filter(setting ->
                        setting.getKey().startsWith(OAUTH) && setting.getKey().endsWith(suffix))
                .map(setting -> setting.getValue().strip())
                .collect(Collectors.joining(","));
        if (!named.isEmpty()) {
            System.getProperties().putIfAbsent("org.apache.kafka." + OAUTH + "allowed." + list, named);
        }
    }

    /** A login jar may bring other versions of this program's libraries. It shares only the interfaces through which it is called. */
    private static final class JarsFirst extends URLClassLoader {
        private static final Pattern SHARED = Pattern.compile("(javax?|org\\.apache\\.kafka|org\\.slf4j)\\..*");

        JarsFirst(List<URL> jars) {
            super(jars.toArray(URL[]::new), KafkaLogins.class.getClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            boolean own = findLoadedClass(name) == null
                    && !SHARED.matcher(name).matches()
                    && findResource(name.replace('.', '/') + ".class") != null;
            return own ? findClass(name) : super.loadClass(name, resolve);
        }
    }
}
