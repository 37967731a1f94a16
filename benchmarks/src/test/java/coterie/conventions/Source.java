package coterie.conventions;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.SynchronizedTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * A parsed Java source file.
 *
 * @param path the path relative to the repository's root, with slashes
 * @param lines its text
 * @param types the classes, interfaces, records and enums that it declares
 * @param methods the methods that it declares
 * @param synchronizedBlocks its synchronized blocks
 * @param references the qualified names that it may refer to, a superset of its dependencies
 */
record Source(
        String path,
        String packageName,
        List<String> lines,
        List<SourceElement> types,
        List<SourceElement> methods,
        List<SourceElement> synchronizedBlocks,
        Set<String> references) {

    /** A declaration or block, with its location and length. */
    record SourceElement(String path, long line, String name, long lineCount) {}

    static List<Source> parse(List<Path> files) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager fileManager =
                compiler.getStandardFileManager(null, Locale.ROOT, null)) {
            JavacTask task =
                    (JavacTask)
                            compiler.getTask(
                                    null,
                                    fileManager,
                                    null,
                                    List.of("-proc:none"),
                                    null,
                                    fileManager.getJavaFileObjectsFromPaths(files));
            List<Source> sources = new ArrayList<>();
            for (CompilationUnitTree unit : task.parse()) {
                sources.add(read(unit, Trees.instance(task)));
            }
            return List.copyOf(sources);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Source read(CompilationUnitTree unit, Trees trees) throws IOException {
        Path file = Path.of(unit.getSourceFile().toUri());
        String path = Repository.ROOT.relativize(file).toString().replace('\\', '/');
        String text = Files.readString(file);
        ElementCollector collector = new ElementCollector(path, unit, trees);
        collector.scan(unit, null);
        return new Source(
                path,
                String.valueOf(unit.getPackageName()),
                text.lines().toList(),
                collector.types,
                collector.methods,
                collector.synchronizedBlocks,
                collector.references());
    }

    /** Collects what a source declares. */
    private static final class ElementCollector
            extends TreeScanner<@Nullable Void, @Nullable Void> {
        private final String path;
        private final CompilationUnitTree unit;
        private final Trees trees;
        private final List<SourceElement> types = new ArrayList<>();
        private final List<SourceElement> methods = new ArrayList<>();
        private final List<SourceElement> synchronizedBlocks = new ArrayList<>();
        private final Set<String> simpleNames = new HashSet<>();
        private final Set<String> qualifiedNames = new HashSet<>();

        ElementCollector(String path, CompilationUnitTree unit, Trees trees) {
            this.path = path;
            this.unit = unit;
            this.trees = trees;
        }

        @Override
        public @Nullable Void visitClass(ClassTree type, @Nullable Void unused) {
            types.add(element(type, type.getSimpleName().toString()));
            return super.visitClass(type, null);
        }

        @Override
        public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
            methods.add(element(method, method.getName().toString()));
            return super.visitMethod(method, null);
        }

        @Override
        public @Nullable Void visitSynchronized(SynchronizedTree block, @Nullable Void unused) {
            synchronizedBlocks.add(element(block, "synchronized"));
            return super.visitSynchronized(block, null);
        }

        @Override
        public @Nullable Void visitIdentifier(IdentifierTree name, @Nullable Void unused) {
            simpleNames.add(name.getName().toString());
            return null;
        }

        @Override
        public @Nullable Void visitMemberSelect(MemberSelectTree name, @Nullable Void unused) {
            if (name.getExpression() instanceof MemberSelectTree) {
                qualifiedNames.add(name.toString());
            }
            return super.visitMemberSelect(name, null);
        }

        /**
         * A simple name that is neither declared nor imported may be a type of the same package.
         */
        private Set<String> references() {
            Set<String> unresolved = new HashSet<>(simpleNames);
            types.forEach(type -> unresolved.remove(type.name()));
            unit.getImports()
                    .forEach(importTree ->
                            unresolved.remove(
                                    ((MemberSelectTree) importTree.getQualifiedIdentifier())
                                            .getIdentifier()
                                            .toString()));
            Set<String> references = new HashSet<>(qualifiedNames);
            unresolved.forEach(name -> references.add(unit.getPackageName() + "." + name));
            return references;
        }

        private SourceElement element(Tree tree, String name) {
            long first = lineOf(trees.getSourcePositions().getStartPosition(unit, tree));
            long last = lineOf(trees.getSourcePositions().getEndPosition(unit, tree));
            return new SourceElement(path, first, name, last - first + 1);
        }

        private long lineOf(long position) {
            return unit.getLineMap().getLineNumber(position);
        }
    }
}
