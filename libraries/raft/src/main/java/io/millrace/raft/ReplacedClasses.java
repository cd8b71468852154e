package io.millrace.raft;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.net.URL;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Two classes of Ratis' log cost much CPU and have no setting for it: the one computes checksums in Java, the other writes zeros where each
 * entry is to come. This module brings classes of the same names that do without, and puts them in the place of Ratis' before those are loaded,
 * whatever comes first on the class path. Files are the same: where this fails, only time is lost.
 */
public final class ReplacedClasses {

    private static final Logger LOG = LoggerFactory.getLogger(ReplacedClasses.class);
    private static final String THIS = "io/millrace/raft/ReplacedClasses.class";

    private ReplacedClasses() {}

    /** Before Ratis opens a log; again without effect. */
    public static void load() {
        replace("org/apache/ratis/util/PureJavaCrc32C.class", SizeInBytes.class);
        replace("org/apache/ratis/server/raftlog/segmented/BufferedWriteChannel.class", LogSegmentPath.class);
    }

    /** @param neighbour a class of the same package that does not need the replaced one */
    private static void replace(String name, Class<?> neighbour) {
        try (InputStream ours = besideThis(name).openStream()) {
            Class<?> unused = MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup())
                    .defineClass(ours.readAllBytes());
        } catch (LinkageError loadedAlready) {
            LOG.debug("{} is there already", name);
        } catch (IOException | IllegalAccessException e) {
            LOG.warn("{} is the original Ratis class, so the log uses more CPU", name, e);
        }
    }

    /** The one of this module, not the first on the class path. */
    private static URL besideThis(String name) throws IOException {
        URL here = ReplacedClasses.class.getResource("ReplacedClasses.class");
        if (here == null) {
            throw new IOException("the classes of this module cannot be read");
        }
        return new URL(here.toString().replace(THIS, name));
    }
}
