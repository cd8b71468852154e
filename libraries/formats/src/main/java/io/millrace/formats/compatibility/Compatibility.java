package io.millrace.formats.compatibility;

import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ProtobufSchema;
import java.util.List;

/** Compares two schemas within a fixed number of steps. What cannot be decided counts as incompatible. Thread-safe. */
public final class Compatibility {

    private Compatibility() {}

    /** Returns one sentence for each reason why the reader cannot read all records of the writer, up to 50. */
    public static List<String> problems(Side reader, Side writer) {
        Findings findings = new Findings(reader.name(), writer.name());
        try {
            if (reader.schema() instanceof AvroSchema r && writer.schema() instanceof AvroSchema w) {
                AvroCheck.run(r.schema(), w.schema(), findings);
            } else if (reader.schema() instanceof ProtobufSchema r && writer.schema() instanceof ProtobufSchema w) {
                new ProtobufCheck(findings).run(r.file(), w.file());
            } else if (reader.schema() instanceof JsonSchema r && writer.schema() instanceof JsonSchema w) {
                new JsonCheck(findings).run(r, w);
            } else {
                findings.differs(
                        "the format", reader.schema().type(), writer.schema().type());
            }
        } catch (Findings.TooComplexException | StackOverflowError e) {
            findings.add("the schemas are too complex to compare, so check them yourself and use the level NONE");
        }
        return findings.sentences();
    }
}
