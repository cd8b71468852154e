package io.millrace.delivery.destination.iceberg;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.avro.file.DataFileConstants;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/**
 * Shortens the Avro header of a manifest or a manifest list, which is most of such a file after a small commit. Iceberg's library writes
 * the schema of the entries there twice, each time with a comment on each field. The specification needs neither the copy nor the comments. Pure.
 */
final class ManifestHeader {

    private static final String SCHEMA_COPY = "iceberg.schema";
    private static final String COMMENT = "doc";
    private static final JsonMapper JSON = new JsonMapper();

    private ManifestHeader() {}

    /** Copies a file. Its entries stay as they are. */
    static void shorten(InputStream file, OutputStream out) throws IOException {
        out.write(file.readNBytes(DataFileConstants.MAGIC.length));
        Map<String, byte[]> header = new LinkedHashMap<>();
        BinaryDecoder decoder = DecoderFactory.get().directBinaryDecoder(file, null);
        for (long count = decoder.readMapStart(); count > 0; count = decoder.mapNext()) {
            for (long i = 0; i < count; i++) {
                header.put(decoder.readString(), file.readNBytes(decoder.readInt()));
            }
        }
        header.remove(SCHEMA_COPY);
        JsonNode schema = JSON.readTree(header.get(DataFileConstants.SCHEMA));
        removeComments(schema);
        header.put(DataFileConstants.SCHEMA, JSON.writeValueAsBytes(schema));

        BinaryEncoder encoder = EncoderFactory.get().directBinaryEncoder(out, null);
        encoder.writeMapStart();
        encoder.setItemCount(header.size());
        for (Map.Entry<String, byte[]> entry : header.entrySet()) {
            encoder.startItem();
            encoder.writeString(entry.getKey());
            encoder.writeBytes(entry.getValue());
        }
        encoder.writeMapEnd();
        file.transferTo(out);
    }

    private static void removeComments(JsonNode node) {
        if (node instanceof ObjectNode object) {
            object.remove(COMMENT);
        }
        node.forEach(ManifestHeader::removeComments);
    }
}
