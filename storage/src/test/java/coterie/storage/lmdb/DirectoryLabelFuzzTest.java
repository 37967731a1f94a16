package coterie.storage.lmdb;

import coterie.ring.property.Fuzz;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class DirectoryLabelFuzzTest {
    @Test
    void labelWithValidChecksumIsParsedOrRejected() {
        Fuzz.texts(
                List.of(
                        "format 2\ncluster 00000000000000aa\nnode n1\nshards 2\nrelease 2\nfolder ff"),
                text -> {
                    List<String> lines =
                            new ArrayList<>(("coterie data folder\n" + text).lines().toList());
                    lines.add(DirectoryLabel.checksum(lines));
                    DirectoryLabel.parse(Path.of("data"), lines);
                },
                DirectoryRejectedException.class);
    }
}
