package io.millrace.backup;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.StoredFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Says which files an unfinished backup has fetched, verified and stored. It is a JSON file whose name ends with its hash.
 *
 * @param group the number of the replica group, or {@link #TIER} for copies of tiered objects
 * @param origin where the files of a group came from, and how much of each was verified
 * @param locations the name of each file in the place
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record JournalEntry(
        String clusterId,
        int group,
        BackupManifest.Origin origin,
        List<StoredFile> files,
        Map<String, String> locations) {
    static final int TIER = -1;

    private static final ObjectMapper JSON = new ObjectMapper();

    void writeTo(BackupDraft draft, int number) throws IOException {
        byte[] bytes = JSON.writeValueAsBytes(this);
        draft.journal(String.format(Locale.ROOT, "%08d-%s", number, Backup.hash(bytes)), bytes, files);
    }

    /** Returns the entries of an unfinished backup in their order, without those that are corrupt or archived. */
    static List<JournalEntry> readAll(BackupPlace place, String folder) throws IOException {
        List<JournalEntry> entries = new ArrayList<>();
        for (String name :
                new TreeSet<>(place.files(folder + "/" + BackupPlace.JOURNAL).keySet())) {
            Optional<byte[]> bytes = place.isArchived(name) ? Optional.empty() : Backup.bytes(place, name);
            if (bytes.isPresent() && name.endsWith("-" + Backup.hash(bytes.get()))) {
                entries.add(JSON.readValue(bytes.get(), JournalEntry.class));
            }
        }
        return entries;
    }
}
