package io.millrace.delivery.destination.iceberg;

import com.google.common.collect.Streams;
import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.delivery.destination.TableException;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileContent;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.util.ContentFileUtil;

/** A data file of a table's current snapshot, and the delete files that may apply to it. */
record LiveFile(DataFile file, List<DeleteFile> deletes) {

    /**
     * Reads the manifests of a version.
     *
     * @param bounded the columns whose bounds are needed
     * @param isWanted chooses the files to keep in memory
     */
    static List<LiveFile> of(
            TableMetadata table, TableFiles files, List<String> bounded, Predicate<LiveFile> isWanted) {
        try (CloseableIterable<FileScanTask> tasks = new Draft(table, files, 0)
                .table()
                .newScan()
                .planWith(MoreExecutors.newDirectExecutorService())
                .includeColumnStats(bounded)
                .planFiles()) {
            return Streams.stream(tasks)
                    .map(task -> new LiveFile(task.file(), task.deletes()))
                    .filter(isWanted)
                    .toList();
        } catch (IOException e) {
            throw new TableException("the table's manifests cannot be read: " + e.getMessage(), e);
        }
    }

    String location() {
        return file.location();
    }

    boolean hasEqualityDeletes() {
        return deletes.stream().anyMatch(it -> it.content() == FileContent.EQUALITY_DELETES);
    }

    /** Returns the delete files that apply to no other data file, and so can be replaced. */
    List<DeleteFile> ownDeletes() {
        return deletes.stream().filter(ContentFileUtil::isFileScoped).toList();
    }
}
