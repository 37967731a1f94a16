package coterie.benchmarks.peers;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.StoreDriver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Executes two prepared statements at QUORUM with Cassandra's Java driver, which chooses nodes. */
final class CassandraDriver implements StoreDriver {
    /** The default of 2 s is too short for a schema change, and for requests to a slow disk. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final CqlSession session;
    private final PreparedStatement select;
    private final PreparedStatement insert;

    private CassandraDriver(CqlSession session, int replicas) {
        this.session = session;
        session.execute(
                "CREATE KEYSPACE b WITH replication = {'class': 'SimpleStrategy',"
                        + " 'replication_factor': "
                        + replicas
                        + "}");
        session.execute("CREATE TABLE b.t (k blob PRIMARY KEY, v blob)");
        select = session.prepare("SELECT v FROM b.t WHERE k = ?");
        insert = session.prepare("INSERT INTO b.t (k, v) VALUES (?, ?)");
    }

    /** Connects to a new cluster, and creates a table with a replica on each node. */
    static CassandraDriver connect(List<Endpoint> nodes) throws IOException {
        DriverConfigLoader settings =
                DriverConfigLoader.programmaticBuilder()
                        .withString(DefaultDriverOption.REQUEST_CONSISTENCY, "QUORUM")
                        .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, TIMEOUT)
                        .build();
        CqlSession session = null;
        try {
            session =
                    CqlSession.builder()
                            .addContactPoints(nodes.stream().map(Endpoint::address).toList())
                            .withLocalDatacenter("datacenter1")
                            .withConfigLoader(settings)
                            .build();
            return new CassandraDriver(session, nodes.size());
        } catch (DriverException e) {
            if (session != null) {
                session.close();
            }
            throw new IOException("Cassandra's table could not be created: " + e.getMessage(), e);
        }
    }

    @Override
    public CompletionStage<Integer> read(int node, byte[] key) {
        return session.executeAsync(select.bind(ByteBuffer.wrap(key)))
                .thenApply(rows -> {
                    Row row = rows.one();
                    return row == null
                            ? ABSENT
                            : Objects.requireNonNull(row.getByteBuffer(0)).remaining();
                });
    }

    @Override
    public CompletionStage<?> write(int node, byte[] key, byte[] value) {
        return session.executeAsync(insert.bind(ByteBuffer.wrap(key), ByteBuffer.wrap(value)));
    }

    @Override
    public void close() {
        session.close();
    }
}
