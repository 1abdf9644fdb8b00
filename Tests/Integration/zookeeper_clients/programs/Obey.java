import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.*;

/** Curator's clients. Reads lines "COMMAND PORT PATH", and answers each with one line. */
public class Obey {
    /** Writes 125 times a second without waiting for the answers, and watches its own znode. */
    static class Writer {
        final AtomicInteger sent = new AtomicInteger(), answered = new AtomicInteger(),
            wrong = new AtomicInteger(), events = new AtomicInteger(), losses = new AtomicInteger();
        final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

        Writer(CuratorFramework client, String path) throws Exception {
            client.create().forPath(path);
            client.getConnectionStateListenable().addListener((ignored, state) -> {
                if (!state.isConnected()) losses.incrementAndGet();
            });
            client.getZookeeperClient().getZooKeeper().addWatch(path, event -> {
                if (event.getPath() != null) events.incrementAndGet();
            }, AddWatchMode.PERSISTENT);
            timer.scheduleAtFixedRate(() -> write(client, path), 0, 8, TimeUnit.MILLISECONDS);
        }

        void write(CuratorFramework client, String path) {
            int number = sent.incrementAndGet();
            try {
                client.setData().inBackground((ignored, answer) -> {
                    if (answer.getResultCode() != 0 || answer.getStat().getVersion() != number) {
                        wrong.incrementAndGet();
                    }
                    answered.incrementAndGet();
                }).forPath(path, new byte[8]);
            } catch (Exception error) {
                wrong.incrementAndGet();
                answered.incrementAndGet();
            }
        }

        String finish() throws Exception {
            timer.shutdown();
            timer.awaitTermination(60, TimeUnit.SECONDS);
            while (answered.get() < sent.get() && losses.get() == 0) Thread.sleep(10);
            return sent + " " + losses + " " + wrong + " " + (sent.get() - events.get());
        }
    }

    static final Map<String, CuratorFramework> clients = new HashMap<>();
    static final Map<String, Writer> writers = new HashMap<>();
    static final Map<String, LeaderLatch> latches = new HashMap<>();

    static Object obey(String command, String port, String path) throws Exception {
        if (!clients.containsKey(path)) {
            var once = new RetryNTimes(0, 0);
            clients.put(path, CuratorFrameworkFactory.newClient("127.0.0.1:" + port, 30_000, 30_000, once));
            clients.get(path).start();
            clients.get(path).blockUntilConnected();
        }
        CuratorFramework client = clients.get(path);
        switch (command) {
            case "write": return writers.put(path, new Writer(client, path));
            case "finish": return writers.remove(path).finish();
            case "lock": return new InterProcessMutex(client, path).acquire(300, TimeUnit.MILLISECONDS);
            case "elect":
                if (latches.putIfAbsent(path, new LeaderLatch(client, path)) == null) latches.get(path).start();
                return latches.get(path).await(300, TimeUnit.MILLISECONDS);
            case "close":
                clients.remove(path).close();
                return latches.remove(path);
            default: throw new IllegalArgumentException(command);
        }
    }

    public static void main(String[] arguments) throws Exception {
        for (Scanner input = new Scanner(System.in); input.hasNext();) {
            System.out.println(obey(input.next(), input.next(), input.next()));
        }
        System.exit(0);
    }
}
