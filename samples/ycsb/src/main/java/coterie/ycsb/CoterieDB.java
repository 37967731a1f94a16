package coterie.ycsb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.client.Coterie;
import coterie.client.CoterieException;
import coterie.client.Options;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/** The binding. YCSB creates one for each thread, and all of them share one client. */
@SuppressWarnings("NonApiType") // the signature of scan is YCSB's
public final class CoterieDB extends DB {

    /** The client of all bindings with the same properties. */
    private static final class Shared {
        final Coterie client;
        final boolean isStrong;
        final Set<String> printedCodes = ConcurrentHashMap.newKeySet();
        int users;

        Shared(Settings settings) {
            isStrong = settings.isStrong();
            Options options = settings.options();
            client = settings.newClient().with(options);
        }
    }

    private static final Map<Properties, Shared> SHARED = new HashMap<>();

    private @Nullable Shared shared;

    @Override
    public void init() throws DBException {
        synchronized (SHARED) {
            try {
                shared =
                        SHARED.computeIfAbsent(
                                getProperties(),
                                properties -> new Shared(new Settings(properties)));
                shared.users++;
            } catch (IllegalArgumentException e) {
                // YCSB prints this twice for each thread, and stack traces would bury the message.
                DBException failure = new DBException(e.getMessage());
                failure.setStackTrace(new StackTraceElement[0]);
                throw failure;
            }
        }
    }

    @Override
    public void cleanup() {
        synchronized (SHARED) {
            if (shared != null && --shared.users == 0) {
                SHARED.values().remove(shared);
                shared.client.close();
            }
            shared = null;
        }
    }

    @Override
    public Status read(
            String table,
            String key,
            @Nullable Set<String> fields,
            Map<String, ByteIterator> result) {
        return call(
                table,
                records -> {
                    Optional<Map<String, String>> found = records.read(records.storedKey(key));
                    found.ifPresent(stored -> result.putAll(select(stored, fields)));
                    return found.isPresent() ? Status.OK : Status.NOT_FOUND;
                });
    }

    @Override
    public Status scan(
            String table,
            String start,
            int count,
            @Nullable Set<String> fields,
            Vector<HashMap<String, ByteIterator>> result) {
        return run(
                table,
                records ->
                        result.addAll(
                                records.scan(records.storedKey(start), count).stream()
                                        .map(stored -> select(stored, fields))
                                        .toList()));
    }

    @Override
    public Status insert(String table, String key, Map<String, ByteIterator> values) {
        return run(table, records -> records.insert(records.storedKey(key), toText(values)));
    }

    @Override
    public Status update(String table, String key, Map<String, ByteIterator> values) {
        return run(table, records -> records.update(records.storedKey(key), toText(values)));
    }

    @Override
    public Status delete(String table, String key) {
        return run(table, records -> records.delete(records.storedKey(key)));
    }

    private Status run(String table, Consumer<Table<?>> operation) {
        return call(
                table,
                records -> {
                    operation.accept(records);
                    return Status.OK;
                });
    }

    private Status call(String table, Function<Table<?>, Status> operation) {
        Shared open = Objects.requireNonNull(shared, "init() has not succeeded");
        String code;
        String detail;
        try {
            return operation.apply(
                    open.isStrong
                            ? new StrongTable(open.client, table)
                            : new MapTable(open.client, table));
        } catch (CoterieException e) {
            code = e.code();
            detail = e.detail();
        } catch (Table.PartialException e) {
            code = "partial";
            detail = e.getMessage();
        } catch (RuntimeException e) {
            // Such as a value that is not a record. YCSB would exit without its report.
            code = Status.ERROR.getName();
            detail = e.toString();
        }
        if (open.printedCodes.add(code)) {
            System.err.println(code + ": " + detail);
        }
        // YCSB counts equal statuses together, so the description must not vary.
        return new Status(code, "The operation failed.");
    }

    /** ISO 8859-1 has a character for every byte. */
    private static Map<String, String> toText(Map<String, ByteIterator> values) {
        Map<String, String> text = new HashMap<>();
        values.forEach((name, value) -> {
            // When YCSB retries an insert, it passes the iterators that the first attempt consumed.
            value.reset();
            text.put(name, new String(value.toArray(), ISO_8859_1));
        });
        return text;
    }

    private static HashMap<String, ByteIterator> select(
            Map<String, String> stored, @Nullable Set<String> fields) {
        HashMap<String, ByteIterator> selected = new HashMap<>();
        stored.forEach((name, value) -> {
            if (fields == null || fields.contains(name)) {
                selected.put(name, new ByteArrayByteIterator(value.getBytes(ISO_8859_1)));
            }
        });
        return selected;
    }
}
