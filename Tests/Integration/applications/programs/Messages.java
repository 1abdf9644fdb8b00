import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;

/** A client of Kafka. Its arguments are `write` or `read`, and the addresses of the brokers. */
public class Messages {
    private static final String TOPIC = "numbers";

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[1]);
        if (arguments[0].equals("write")) {
            write(settings);
        } else {
            read(settings);
        }
    }

    /** Sends numbers until the file `stop` exists. A new topic for each makes Kafka write znodes. */
    private static void write(Map<String, Object> settings) throws Exception {
        var format = new IntegerSerializer();
        try (var admin = Admin.create(settings);
                var producer = new KafkaProducer<>(settings, format, format)) {
            while (admin.describeCluster().nodes().get().size() < 2) {
                Thread.sleep(250);
            }
            create(admin, TOPIC);
            for (int number = 0; !Files.exists(Path.of("stop")); number++) {
                create(admin, "topic-" + number);
                producer.send(new ProducerRecord<>(TOPIC, number)).get();
                System.out.println("number " + number);
                Thread.sleep(250);
            }
        }
    }

    private static void create(Admin admin, String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 2))).all().get();
    }

    private static void read(Map<String, Object> settings) {
        var format = new IntegerDeserializer();
        var partition = new TopicPartition(TOPIC, 0);
        try (var consumer = new KafkaConsumer<>(settings, format, format)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            while (consumer.position(partition) < end) {
                for (var message : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println("number " + message.value());
                }
            }
        }
    }
}
