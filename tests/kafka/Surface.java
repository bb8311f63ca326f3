// Prints what a release of Kafka defines, a fact on each line: its tools, APIs, errors, features and configs. `follow`
// keeps that in surface.txt, and a test holds kt's tables against it.

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.FeatureVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.tools.TopicCommand;

public class Surface {
    static final Map<String, String> CONFIG_CLASSES = new TreeMap<>(Map.of(
        "admin", "org.apache.kafka.clients.admin.AdminClientConfig",
        "broker", "org.apache.kafka.server.config.AbstractKafkaConfig",
        "consumer", "org.apache.kafka.clients.consumer.ConsumerConfig",
        "group", "org.apache.kafka.coordinator.group.GroupConfig",
        "producer", "org.apache.kafka.clients.producer.ProducerConfig",
        "topic", "org.apache.kafka.storage.internals.log.LogConfig"));

    static void print(Object... cells) {
        StringBuilder line = new StringBuilder();
        for (Object cell : cells) line.append(cell).append('\t');
        System.out.println(line.toString().stripTrailing());
    }

    /** Some classes keep their table private. */
    static ConfigDef table(String className) throws ReflectiveOperationException {
        for (Field field : Class.forName(className).getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers()) && field.getName().matches("CONFIG(_DEF)?")) {
                field.setAccessible(true);
                return (ConfigDef) field.get(null);
            }
        }
        throw new NoSuchFieldException(className + " has no table of configs");
    }

    static void printConfigs(String owner, ConfigDef table) {
        Map<String, String> modes = owner.equals("broker") ? DynamicBrokerConfig.dynamicConfigUpdateModes() : Map.of();
        for (ConfigDef.ConfigKey key : new TreeMap<>(table.configKeys()).values()) {
            String value = key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
            // A validator without a text of its own prints its address.
            String valid = key.validator == null ? "" : key.validator.toString().replaceAll("(\\$\\$Lambda|@).*", "");
            String kind = key.internalConfig ? "internal-config" : "config";
            print(kind, owner, key.name, key.type, value, key.importance, valid, modes.getOrDefault(key.name, ""));
        }
    }

    static void printTools() throws Exception {
        File path = new File(TopicCommand.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (JarFile jar = new JarFile(path)) {
            for (String file : jar.stream().map(JarEntry::getName).sorted().toList()) {
                if (!file.endsWith(".class") || file.contains("$")) continue;
                String name = file.replace(".class", "").replace('/', '.');
                Class<?> tool = Class.forName(name, false, Surface.class.getClassLoader());
                if (Arrays.stream(tool.getMethods()).anyMatch(method -> method.getName().equals("main"))) print("tool", name);
            }
        }
    }

    public static void main(String[] args) throws Exception {
        printTools();
        for (ApiKeys api : ApiKeys.values()) {
            if (api.hasValidVersion()) print("api", api.id, api.name, api.oldestVersion(), api.latestVersion(false));
        }
        for (Errors error : Errors.values()) {
            if (error != Errors.NONE) print("error", error.code(), error.name(), error.exceptionName(), error.message());
        }
        for (MetadataVersion version : MetadataVersion.VERSIONS) {
            String stability = version.isProduction() ? "stable" : "unstable";
            String formats = version.didMetadataChange() ? "new records" : "";
            print("metadata", version.featureLevel(), version.version(), stability, formats);
        }
        for (Feature feature : Feature.PRODUCTION_FEATURES) {
            for (FeatureVersion level : feature.featureVersions()) {
                short since = level.bootstrapMetadataVersion().featureLevel();
                print("feature", feature.featureName(), level.featureLevel(), since, level.dependencies());
            }
        }
        for (Map.Entry<String, String> owner : CONFIG_CLASSES.entrySet()) {
            printConfigs(owner.getKey(), table(owner.getValue()));
        }
    }
}
