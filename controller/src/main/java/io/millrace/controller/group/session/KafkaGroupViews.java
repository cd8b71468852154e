package io.millrace.controller.group.session;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import java.util.List;

/** Describes Kafka groups, which have a coordinator of their own, in the terms of consumer groups. */
public interface KafkaGroupViews {

    GroupView view(KafkaGroup group, MetadataImage image);

    List<ShardExplanation> explain(KafkaGroup group, MetadataImage image);
}
