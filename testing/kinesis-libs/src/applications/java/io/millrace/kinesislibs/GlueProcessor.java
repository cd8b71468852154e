package io.millrace.kinesislibs;

import com.amazonaws.services.schemaregistry.common.Schema;
import com.amazonaws.services.schemaregistry.common.configs.GlueSchemaRegistryConfiguration;
import com.amazonaws.services.schemaregistry.deserializers.GlueSchemaRegistryDeserializer;
import com.amazonaws.services.schemaregistry.deserializers.GlueSchemaRegistryDeserializerImpl;
import software.amazon.kinesis.lifecycle.events.InitializationInput;
import software.amazon.kinesis.lifecycle.events.LeaseLostInput;
import software.amazon.kinesis.lifecycle.events.ProcessRecordsInput;
import software.amazon.kinesis.lifecycle.events.ShardEndedInput;
import software.amazon.kinesis.lifecycle.events.ShutdownRequestedInput;
import software.amazon.kinesis.processor.ShardRecordProcessor;
import software.amazon.kinesis.retrieval.KinesisClientRecord;

/** Prints each record that the KCL has decoded as {@code order SCHEMA VALUE}. */
final class GlueProcessor implements ShardRecordProcessor {

    /** Returns the deserializer for the option {@code glue=URL}. */
    static GlueSchemaRegistryDeserializer deserializer(Options options) {
        GlueSchemaRegistryConfiguration glue = new GlueSchemaRegistryConfiguration("us-east-1");
        glue.setEndPoint(options.text("glue"));
        return new GlueSchemaRegistryDeserializerImpl(Credentials.of(options), glue);
    }

    @Override
    public void processRecords(ProcessRecordsInput input) {
        for (KinesisClientRecord record : input.records()) {
            Schema schema = record.schema();
            byte[] data = new byte[record.data().remaining()];
            record.data().get(data);
            try {
                Object order = GlueFormat.valueOf(schema.getDataFormat()).read(schema, data);
                System.out.println("order " + schema.getSchemaName() + " " + GlueFormat.text(order));
            } catch (Exception e) {
                System.out.println("order " + record.partitionKey() + " is unreadable: " + e);
            }
        }
    }

    @Override
    public void initialize(InitializationInput input) {}

    @Override
    public void leaseLost(LeaseLostInput input) {}

    @Override
    public void shardEnded(ShardEndedInput input) {}

    @Override
    public void shutdownRequested(ShutdownRequestedInput input) {}
}
