import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;

/** An application of Spark that runs one small job after another, and prints the results. */
public class Sums {
    public static void main(String[] arguments) throws Exception {
        try (var spark = new JavaSparkContext()) {
            while (true) {
                var numbers = spark.parallelizeDoubles(List.of(10.0, 20.0, 30.0, 40.0), 2);
                System.out.println("sum " + numbers.sum());
                Thread.sleep(500);
            }
        }
    }
}
