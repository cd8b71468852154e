package io.millrace.backup.place;

import java.util.List;
import java.util.Map;

/**
 * What the newest backup of a place has, so that the next one need not bring it again.
 *
 * @param folder name of the backup
 * @param files its files
 * @param shared the names in the place of those that are not in its folder
 */
public record KeptFiles(String folder, List<StoredFile> files, Map<String, String> shared) {

    /** Nothing. */
    public static final KeptFiles NONE = new KeptFiles("", List.of(), Map.of());

    /** Keeps a copy of the list. */
    public KeptFiles {
        files = List.copyOf(files);
    }

    /** Returns the name of a file in the place. */
    public String locate(StoredFile file) {
        return shared.getOrDefault(file.name(), folder + "/" + file.name());
    }
}
