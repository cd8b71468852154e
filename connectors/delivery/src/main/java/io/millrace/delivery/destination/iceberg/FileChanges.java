package io.millrace.delivery.destination.iceberg;

import java.util.List;
import org.apache.iceberg.AppendFiles;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.RewriteFiles;
import org.apache.iceberg.RowDelta;
import org.apache.iceberg.SnapshotUpdate;
import org.apache.iceberg.Table;

/** The files that one snapshot adds and removes. They were chosen for the version of the draft, so no history needs to be validated. */
record FileChanges(
        List<DataFile> added, List<DataFile> removed, List<DeleteFile> addedDeletes, List<DeleteFile> removedDeletes) {

    static FileChanges appending(List<DataFile> files) {
        return new FileChanges(files, List.of(), List.of(), List.of());
    }

    /** Returns the operation that changes the rows of a table. */
    SnapshotUpdate<?> asChange(Table table) {
        if (removed.isEmpty() && addedDeletes.isEmpty()) {
            AppendFiles append = table.newAppend();
            added.forEach(append::appendFile);
            return append;
        }
        RowDelta delta =
                table.newRowDelta().validateFromSnapshot(table.currentSnapshot().snapshotId());
        added.forEach(delta::addRows);
        removed.forEach(delta::removeRows);
        addedDeletes.forEach(delta::addDeletes);
        removedDeletes.forEach(delta::removeDeletes);
        return delta;
    }

    /** Returns the operation that tells other engines that the rows are the same. */
    SnapshotUpdate<?> asRewrite(Table table) {
        RewriteFiles rewrite =
                table.newRewrite().validateFromSnapshot(table.currentSnapshot().snapshotId());
        added.forEach(rewrite::addFile);
        removed.forEach(rewrite::deleteFile);
        addedDeletes.forEach(rewrite::addFile);
        removedDeletes.forEach(rewrite::deleteFile);
        return rewrite;
    }
}
