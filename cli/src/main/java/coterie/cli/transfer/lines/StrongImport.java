package coterie.cli.transfer.lines;

import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.records.ExportLine;
import coterie.cli.records.StrongKeyExport;

/** Stores one line as a strong key. */
record StrongImport(ImportedLine line, ImportedLine.Target target, String path) {

    /** A strong key has one value and no context, so a write simply overwrites it. */
    boolean store() {
        line.requireValidIn(KeySpacePath.STRONG);
        ExportLine.ImportValue value = line.siblings().getFirst();
        if (target.isRestore()) {
            return create(value);
        }
        if (read().isUnchangedByWriting(value, target::hasTtl)) {
            return false;
        }
        write(value);
        return true;
    }

    private void write(ExportLine.ImportValue value) {
        String obstacle = WholeKeyImport.obstacle(value);
        try {
            boolean isLarge = line.isExported() && line.sizeBytes() > WholeKeyImport.LARGE_BYTES;
            if (!(obstacle != null || isLarge)
                    || !target.wholeKeys().isAvailable(target, obstacle)) {
                target.write(path, value, null);
                return;
            }
        } catch (ProblemException e) {
            if (!line.exceedsLimit(e) || !target.wholeKeys().isAvailable(target, e.getMessage())) {
                throw e;
            }
        }
        WholeKeyImport.writeStrong(target, line.key(), value);
    }

    /** The write is conditional, so only a key that exists has to be read. */
    private boolean create(ExportLine.ImportValue value) {
        try {
            write(value);
            return true;
        } catch (ProblemException e) {
            if (!e.hasCode("precondition-failed")) {
                throw e;
            }
        }
        ExportLine.ImportValue stored = read();
        boolean hasJustExpired = stored.bytes() == null && value.expires();
        if (!line.hasValue(stored) && !hasJustExpired) {
            throw new ImportedLine.ValueKeptException();
        }
        return false;
    }

    private ExportLine.ImportValue read() {
        return StrongKeyExport.toImportValue(
                target.client()
                        .request("GET", path, target.readHeaders(), null)
                        .requireSuccessOrNotFound());
    }
}
