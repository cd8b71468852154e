package io.millrace.backup.place;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the newest backup of a place and the unfinished ones after it have, so that the next one need not bring it again.
 *
 * @param folder name of the backup, or empty if there is none
 * @param files its files
 * @param shared the names in the place of those that are not in its folder
 * @param unfinished the folders of the unfinished backups that have some of the files
 */
public record KeptFiles(String folder, List<StoredFile> files, Map<String, String> shared, Set<String> unfinished) {

    /** Nothing. */
    public static final KeptFiles NONE = new KeptFiles("", List.of(), Map.of());

    /** Keeps a copy of the list. */
    public KeptFiles {
        files = List.copyOf(files);
    }

    /** Describes one complete backup. */
    public KeptFiles(String folder, List<StoredFile> files, Map<String, String> shared) {
        this(folder, files, shared, Set.of());
    }

    /** Returns the name of a file in the place. */
    public String locate(StoredFile file) {
        return shared.getOrDefault(file.name(), folder + "/" + file.name());
    }
}
