package io.millrace.kafka.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;

class BoundedReaderTest {
    private static final short VERSION = 2;

    @Test
    void theTypesOfAcknowledgmentsAreCountedAndLimited() {
        assertThat(fieldsOf(110_000)).isEqualTo(110_000);
        assertThatThrownBy(() -> fieldsOf(BoundedReader.MAX_FIELDS + 1))
                .hasMessageContaining("more than 400000 fields");
    }

    private static int fieldsOf(int types) {
        AcknowledgementBatch batch =
                new AcknowledgementBatch().setAcknowledgeTypes(Collections.nCopies(types, (byte) 1));
        BoundedReader reader = new BoundedReader(
                MessageUtil.toByteBufferAccessor(batch, VERSION).buffer());
        new AcknowledgementBatch().read(reader, VERSION);
        return reader.fields();
    }
}
