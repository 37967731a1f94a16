package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.openqa.selenium.Alert;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** Drives Chromium as a user would, and finds controls by their accessible names. */
public final class Browser implements AutoCloseable {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path AXE = ROOT.resolve(".ci/console/node_modules/axe-core/axe.min.js");
    private static final int MAX_TABS = 200;
    private static final int DESKTOP_WIDTH = 1_280;
    private static final int PHONE_WIDTH = 360;

    private static final String FIND_CONTROL_SCRIPT =
            """
            const name = (one) => one.ariaLabel ?? [...(one.labels?.[0] ?? one).childNodes]
                .filter((node) => node instanceof Text).map((node) => node.data).join("");
            return [...(document.querySelector("dialog[open]") ?? document)
                .querySelectorAll("a, button, input, select, textarea, summary, [role=slider]")]
                .find((one) => name(one).trim() === arguments[0] && !one.disabled && one.ariaDisabled !== "true");
            """;

    public enum InputDevice {
        MOUSE,
        KEYBOARD
    }

    private final ChromeDriver driver;
    private InputDevice inputDevice = InputDevice.MOUSE;

    /** Skips the test on a machine without Chromium, but not in CI. */
    public Browser() {
        ChromeOptions options =
                new ChromeOptions()
                        .setBinary(findOnPath("chromium"))
                        .addArguments(
                                "--headless",
                                "--disable-gpu",
                                "--disable-quic",
                                "--no-first-run",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--disable-sync",
                                "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND,"
                                        + " EXCLUDE 127.0.0.1, EXCLUDE localhost");
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox");
        }
        options.setCapability(
                "goog:loggingPrefs", Map.of(LogType.BROWSER, Level.WARNING.getName()));
        driver =
                new ChromeDriver(
                        new ChromeDriverService.Builder()
                                .usingDriverExecutable(findOnPath("chromedriver"))
                                .build(),
                        options);
        emulateScreen(DESKTOP_WIDTH, 800, "light");
    }

    public static File findOnPath(String program) {
        Optional<File> executable =
                Pattern.compile(File.pathSeparator)
                        .splitAsStream(Objects.requireNonNull(System.getenv("PATH")))
                        .map(directory -> new File(directory, program))
                        .filter(File::canExecute)
                        .findFirst();
        assumeTrue(
                executable.isPresent() || System.getenv("CI") != null,
                program + " is not installed");
        return executable.orElseThrow();
    }

    public void use(InputDevice device) {
        inputDevice = device;
    }

    /** Forces a full page load, even if only the URL's fragment differs. */
    public void open(String url) {
        driver.get("about:blank");
        driver.get(url);
    }

    public @Nullable Object runScript(String script, Object... arguments) {
        return driver.executeScript(script, arguments);
    }

    /** Waits until a control with this name exists and is enabled. */
    public WebElement awaitControl(String name) {
        await(
                "there is a control '" + name + "'",
                () -> runScript(FIND_CONTROL_SCRIPT, name) != null);
        return (WebElement) Objects.requireNonNull(runScript(FIND_CONTROL_SCRIPT, name));
    }

    public boolean hasControl(String name) {
        return runScript(FIND_CONTROL_SCRIPT, name) != null;
    }

    private void tabTo(WebElement control) {
        for (int tabs = 0; !control.equals(driver.switchTo().activeElement()); tabs++) {
            assertThat(tabs).as("tabs to reach a control").isLessThan(MAX_TABS);
            sendKeys(Keys.TAB);
        }
    }

    void sendKeys(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    public void press(String name) {
        await(
                "'" + name + "' is pressed",
                () -> {
                    WebElement control = awaitControl(name);
                    if (inputDevice == InputDevice.MOUSE) {
                        control.click();
                    } else {
                        tabTo(control);
                        sendKeys(control.getTagName().equals("input") ? Keys.SPACE : Keys.ENTER);
                    }
                    return true;
                });
    }

    public void type(String name, String text) {
        WebElement control = awaitControl(name);
        if (inputDevice == InputDevice.MOUSE) {
            control.click();
        } else {
            tabTo(control);
        }
        new Actions(driver)
                .keyDown(Keys.CONTROL)
                .sendKeys("a")
                .keyUp(Keys.CONTROL)
                .sendKeys(Keys.DELETE, text)
                .perform();
    }

    /** Chooses an option with the arrow keys. */
    public void choose(String name, String option) {
        WebElement select = awaitControl(name);
        await(
                "there is an option '" + option + "'",
                () -> select.getText().lines().anyMatch(option::equals));
        select.sendKeys(Keys.HOME);
        while (!option.equals(select.getDomProperty("value"))) {
            select.sendKeys(Keys.ARROW_DOWN);
        }
    }

    public void hover(String name) {
        new Actions(driver).moveToElement(awaitControl(name)).perform();
    }

    public void confirm() {
        driver.switchTo().alert().accept();
    }

    /** Declines a confirmation, and returns its question. */
    public String decline() {
        Alert alert = driver.switchTo().alert();
        String question = alert.getText();
        alert.dismiss();
        return question;
    }

    /**
     * Passes the page's requests through a function, until the next page load.
     *
     * @param function JavaScript that takes the path, the request, and a function that sends it
     */
    public void interceptRequests(String function) {
        runScript(
                """
                window.realFetch ??= fetch;
                window.fetch = async (path, request) => (%s)(path, request, () => realFetch(path, request));
                """
                        .formatted(function));
    }

    public void stopIntercepting() {
        runScript("window.fetch = realFetch");
    }

    /** Returns the page's visible text, with whitespace collapsed. */
    public String text() {
        return String.valueOf(runScript("return document.body.innerText"))
                .replaceAll("[\\s\\h]+", " ");
    }

    public String text(String selector) {
        return driver.findElement(By.cssSelector(selector)).getText();
    }

    /** Waits until the page shows a match of the pattern. */
    public void awaitText(String pattern) {
        Pattern expected = Pattern.compile(pattern);
        await("the page shows " + pattern, () -> expected.matcher(text()).find());
    }

    private void await(String description, BooleanSupplier condition) {
        try {
            PartitionableCluster.await(
                    description,
                    () -> {
                        try {
                            return condition.getAsBoolean();
                        } catch (StaleElementReferenceException _) {
                            return false;
                        }
                    });
        } catch (AssertionError e) {
            throw new AssertionError(
                    "timed out waiting until "
                            + description
                            + "; the page shows: "
                            + text()
                            + consoleErrors(),
                    e);
        }
    }

    private void emulateScreen(int width, int height, String scheme) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of(
                        "features",
                        List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /**
     * Checks accessibility and saves screenshots, on a dark phone screen and on a light desktop
     * screen.
     */
    public void assertAccessible(String name) throws IOException {
        emulateScreen(PHONE_WIDTH, 740, "dark");
        assertThat(runScript("return document.documentElement.scrollWidth <= innerWidth"))
                .as(name + " fits a phone")
                .isEqualTo(true);
        audit(name + "-phone");
        fitPage(1_250);
        audit(name);
        emulateScreen(DESKTOP_WIDTH, 800, "light");
    }

    /** Runs the check on a phone screen, and then on a desktop screen. */
    public void onEachScreen(Runnable check) {
        try {
            emulateScreen(PHONE_WIDTH, 740, "light");
            check.run();
        } finally {
            emulateScreen(DESKTOP_WIDTH, 800, "light");
        }
        check.run();
    }

    /** Saves a full-page screenshot for the documentation. */
    public void saveDocsScreenshot(String name) throws IOException {
        fitPage(2_200);
        runScript("document.activeElement.blur(); scrollTo(0, 0)");
        save(ROOT.resolve("docs/console").resolve(name + ".png"));
    }

    private void fitPage(int maxHeight) {
        emulateScreen(DESKTOP_WIDTH, 400, "light");
        Object height =
                Objects.requireNonNull(runScript("return document.documentElement.scrollHeight"));
        emulateScreen(DESKTOP_WIDTH, Math.clamp((Long) height, 560, maxHeight), "light");
    }

    private void save(Path picture) throws IOException {
        Files.createDirectories(picture.resolveSibling(""));
        Files.write(picture, driver.getScreenshotAs(OutputType.BYTES));
    }

    private void audit(String name) throws IOException {
        save(Path.of("target", "console", name + ".png"));
        if (Files.exists(AXE) || System.getenv("CI") != null) {
            if (runScript("return window.axe && 1") == null) {
                runScript(Files.readString(AXE));
            }
            assertThat(
                            driver.executeAsyncScript(
                                    """
                                    axe.run({preload: false, resultTypes: ["violations"]}).then((found) => arguments[0](
                                        found.violations.map((one) => one.id + ": " + one.nodes[0].html).join("; ")));
                                    """))
                    .as(name)
                    .isEqualTo("");
        }
    }

    /** Returns the exceptions and content security policy violations since the last call. */
    public List<String> consoleErrors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(message -> !message.contains("Failed to load resource"))
                .toList();
    }

    @Override
    public void close() {
        driver.quit();
    }
}
