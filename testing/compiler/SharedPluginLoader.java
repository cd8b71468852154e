import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets all compilations of one JVM share the classes of their plugins. By default, javac loads Error Prone anew for the sources and
 * the tests of each module, so it never runs warm.
 *
 * <p>{@code .ci/checks} puts this class on Maven's boot class path, and javac's option {@code -XDprocloader} names it. If javac cannot
 * find it, it uses its own loader, and the checks are only slower.
 */
public final class SharedPluginLoader extends ClassLoader {
    private static final Map<String, ClassLoader> BY_PATH = new ConcurrentHashMap<>();

    public SharedPluginLoader(URL[] path, ClassLoader parent) {
        super(BY_PATH.computeIfAbsent(Arrays.toString(path), key -> new URLClassLoader(path, parent)));
    }
}
