package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.record.BlockEncoder;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ImportPagesTest {

    private final List<ImportBlocksRequest> sent = new ArrayList<>();
    private final ImportPages pages = new ImportPages(0, 10, page -> sent.add(page.build()));

    @Test
    void importsAreBoundedAndContinueEachOther() {
        for (int i = 0; i < 10; i++) {
            BlockEncoder encoder = new BlockEncoder(400_000);
            encoder.add(new byte[] {'k'}, null, ByteBuffer.allocate(300_000));
            pages.add(StoredBlock.verified(pages.position(), encoder.encode(1)), 1);
        }
        pages.skipTo(1L << 44, 2);
        pages.flush();

        assertThat(sent.get(0).getFirstOffset()).isEqualTo(10);
        long end = 0;
        for (ImportBlocksRequest page : sent) {
            assertThat(page.getFromOffset()).isEqualTo(end);
            assertThat(page.getSerializedSize()).isLessThan(1 << 20);
            assertThat(page.getToOffset() - end).isLessThan(1L << 42);
            end = page.getToOffset();
        }
        assertThat(end).isEqualTo(1L << 44);
        assertThat(sent.stream().mapToInt(ImportBlocksRequest::getBlocksCount).sum())
                .isEqualTo(10);
    }
}
