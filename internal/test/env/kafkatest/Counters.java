import java.lang.management.ManagementFactory;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.JMException;
import javax.management.ObjectName;

/** A Java agent that writes two of the broker's metrics to each client of a Unix socket. */
public class Counters {
    public static void premain(String socket) throws Exception {
        Files.deleteIfExists(Path.of(socket));
        var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
        var thread = new Thread(() -> {
            while (server.isOpen()) {
                try (var client = server.accept()) {
                    client.write(StandardCharsets.UTF_8.encode(readMetrics()));
                } catch (Exception e) {
                    e.printStackTrace();
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static String readMetrics() throws JMException {
        var beans = ManagementFactory.getPlatformMBeanServer();
        long requests = 0;
        for (var name : beans.queryNames(new ObjectName("kafka.network:type=RequestMetrics,name=RequestsPerSec,*"), null)) {
            if (!name.getKeyProperty("request").matches("Fetch.*|Broker.*|.*Quorum.*|WriteTxnMarkers|AddPartitionsToTxnVerification")
                    && !isInternalAddPartitions(name)) {
                requests += (Long) beans.getAttribute(name, "Count");
            }
        }
        return requests + " " + beans.getAttribute(new ObjectName("kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec"), "Count");
    }

    /** Only brokers send AddPartitionsToTxn in version 4 or later. */
    private static boolean isInternalAddPartitions(ObjectName name) {
        return name.getKeyProperty("request").equals("AddPartitionsToTxn") && Integer.parseInt(name.getKeyProperty("version")) >= 4;
    }
}
