package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SimulatedEnvironment;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Those who do not use Azure do not pay for its SDK. */
class WithoutAzureTest {

    /** Opens a place in the class loader under test. */
    public static final class Opener implements Consumer<String> {
        @Override
        public void accept(String place) {
            try (StoreConnection connection =
                    Place.parse(place).target().connect(new SimulatedEnvironment(1).random("test"))) {
                assertThat(connection.bucket("archive", problem -> "")).isNotNull();
            }
        }
    }

    @Test
    void onlyAPlaceInAzureLoadsItsClasses() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, 0)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        List<String> loaded = new CopyOnWriteArrayList<>();
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        loaded.add(name);
                        return super.findClass(name);
                    }
                }) {
            thread.setContextClassLoader(loader);
            Object opener =
                    loader.loadClass(Opener.class.getName()).getConstructor().newInstance();
            var open = Consumer.class.getMethod("accept", Object.class);

            open.invoke(opener, "/directory");
            open.invoke(opener, "http://127.0.0.1:1");
            assertThat(loaded).noneMatch(name -> name.matches("(com.azure|com.microsoft|reactor)\\..*"));

            open.invoke(opener, "azure:account?endpoint=http://127.0.0.1:1");
            assertThat(loaded).anyMatch(name -> name.startsWith("com.azure."));
        } finally {
            thread.setContextClassLoader(usual);
        }
    }
}
