package io.millrace.raft.member;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.RaftMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers which groups this process holds and who their members were at creation, one small file each. Outside of
 * Ratis' directories, so that a group whose log is lost can still find the others.
 */
public final class MemberFiles {

    private static final Logger LOG = LoggerFactory.getLogger(MemberFiles.class);

    private final Path dir;

    public MemberFiles(Path dir) {
        this.dir = dir;
    }

    public Set<GroupId> groups() {
        Set<GroupId> groups = new TreeSet<>();
        if (!Files.isDirectory(dir)) {
            return groups;
        }
        try (Stream<Path> files = Files.list(dir)) {
            files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("[0-9]{1,9}"))
                    .map(name -> new GroupId(Integer.parseInt(name)))
                    .filter(this::isReadable)
                    .forEach(groups::add);
            return groups;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + dir, e);
        }
    }

    public boolean contains(GroupId group) {
        return Files.exists(file(group)) && isReadable(group);
    }

    /** A corrupt file counts as missing: the settings or the controllers name the members again, and the log is kept. */
    private boolean isReadable(GroupId group) {
        try {
            return !read(group).isEmpty();
        } catch (IOException | IllegalArgumentException | MillraceException e) {
            LOG.warn("{} is corrupt and will be written again: {}", file(group), e.toString());
            return false;
        }
    }

    public List<RaftMember> read(GroupId group) throws IOException {
        List<RaftMember> members = new ArrayList<>();
        for (String line : Files.readAllLines(file(group))) {
            String[] fields = line.split(" ", -1);
            if (fields.length != 3) {
                throw new IOException(file(group) + ": '" + line + "' is not 'id raft-address grpc-endpoint'");
            }
            members.add(new RaftMember(new NodeId(fields[0]), fields[1], fields[2]));
        }
        return members;
    }

    public synchronized void write(GroupId group, List<RaftMember> members) throws IOException {
        DurableFiles.createDirectories(dir);
        List<String> lines = members.stream()
                .map(m -> m.id() + " " + m.raftAddress() + " " + m.grpcEndpoint())
                .toList();
        DurableFiles.replace(file(group), String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
    }

    public void delete(GroupId group) throws IOException {
        if (Files.deleteIfExists(file(group))) {
            DurableFiles.sync(dir);
        }
    }

    private Path file(GroupId group) {
        return dir.resolve(Integer.toString(group.value()));
    }
}
