package coterie.storage.lmdb;

import coterie.ring.Key;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The main class of a child process that runs one shard and reads commands from standard input.
 * Results are printed from the shard's mailbox, so they appear in the order in which a server would
 * respond.
 */
final class CommandDrivenShard {

    private CommandDrivenShard() {}

    public static void main(String[] args) throws IOException {
        StorageSettings settings =
                StorageSettings.defaults(1).withReserveBytes(Long.parseLong(args[1]));
        LmdbTestStore store = new LmdbTestStore(Path.of(args[0]), settings, new SecureRandom());
        print("ready");
        BufferedReader commands =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            List<String> words = List.of(line.split(" ", -1));
            switch (words.getFirst()) {
                case "put" -> put(store, words.get(1), words.get(2));
                case "read" -> store.mailbox.execute(() -> read(store, words.get(1)));
                case "incarnation" ->
                        store.mailbox.execute(() ->
                                print(
                                        "incarnation "
                                                + Long.toHexString(store.engine.incarnation())));
                case "close" -> {
                    store.close();
                    print("closed");
                    return;
                }
                default -> throw new IllegalArgumentException(line);
            }
        }
    }

    private static void put(LmdbTestStore store, String name, String text) {
        store.engine.update(
                LmdbTestStore.key(name),
                LmdbTestStore.put(text),
                new UpdateListener() {
                    @Override
                    public void onApplied(Change change) {
                        print("merged " + text);
                    }

                    @Override
                    public void onCompleted(UpdateOutcome outcome) {
                        print(
                                switch (outcome) {
                                    case UpdateOutcome.Durable _ -> "durable " + text;
                                    case UpdateOutcome.Rejected(UpdateOutcome.Cause cause) ->
                                            "rejected " + text + " " + cause;
                                    case UpdateOutcome.Failed _ -> "failed " + text;
                                    case UpdateOutcome.InvalidWrite _ -> "refused " + text;
                                });
                    }
                });
    }

    private static void read(LmdbTestStore store, String name) {
        Key key = LmdbTestStore.key(name);
        store.engine.read(
                key,
                lookup ->
                        print(
                                "holds "
                                        + name
                                        + " "
                                        + lookup.siblings().values().stream()
                                                .map(CommandDrivenShard::text)
                                                .sorted()
                                                .collect(Collectors.joining(","))));
    }

    private static String text(Sibling sibling) {
        return sibling.value() instanceof Content content
                ? new String(content.bytes(), StandardCharsets.UTF_8)
                : "deleted";
    }

    private static void print(String line) {
        System.out.println(line);
    }
}
