import java.io.Serializable;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import javax.management.*;
import javax.management.openmbean.*;

/** Registers MBeans with a value of each type, prints "ready", and runs until it is killed, for at most ten minutes. */
public class JmxValues {
    record Custom(int number) implements Serializable {}

    /** An exception among the values is thrown when its attribute is read. */
    record Bean(Map<String, Object> values) implements DynamicMBean {
        public Object getAttribute(String name) {
            if (values.get(name) instanceof RuntimeException e) {
                throw e;
            }
            return values.get(name);
        }

        public AttributeList getAttributes(String[] names) {
            AttributeList list = new AttributeList();
            for (String name : names) {
                if (values.containsKey(name) && !(values.get(name) instanceof RuntimeException)) {
                    list.add(new Attribute(name, values.get(name)));
                }
            }
            return list;
        }

        public MBeanInfo getMBeanInfo() {
            MBeanAttributeInfo[] attributes = values.keySet().stream()
                    .sorted()
                    .map(name -> new MBeanAttributeInfo(name, "java.lang.Object", "", true, false, false))
                    .toArray(MBeanAttributeInfo[]::new);
            return new MBeanInfo("Bean", "", attributes, null, null, null);
        }

        public void setAttribute(Attribute attribute) {
            throw new UnsupportedOperationException();
        }

        public AttributeList setAttributes(AttributeList attributes) {
            throw new UnsupportedOperationException();
        }

        public Object invoke(String operation, Object[] arguments, String[] signature) {
            throw new UnsupportedOperationException();
        }
    }

    static Map<String, Object> values() throws JMException {
        Map<String, Object> values = new HashMap<>();
        values.put("Null", null);
        values.put("Boolean", true);
        values.put("Char", 'x');
        values.put("Integers", Arrays.asList((byte) -1, (short) -2, -3, Long.MIN_VALUE));
        values.put("Floats", List.of(0.1f, 1e7, 1e-4, -0.0, Double.NaN, Double.NEGATIVE_INFINITY));
        values.put("Text", "a,\"b\" \u00e9\ud83d\ude00");
        values.put("Enum", TimeUnit.SECONDS);
        values.put("Name", new ObjectName("a:z=1,b=2"));
        values.put("Atomic", List.of(new AtomicLong(1), new AtomicInteger(2), new AtomicBoolean(true)));
        values.put("Big", List.of(new BigInteger("-123456789012345678901234567890"), BigInteger.ZERO));
        values.put("Decimals", List.of(new BigDecimal("-1.50"), new BigDecimal("0.001"), new BigDecimal("12e-9"), new BigDecimal("1e3")));
        values.put("Uuid", new UUID(-1, 2));

        List<String> words = List.of("one", "two", "three");
        values.put("Lists", List.of(new ArrayList<>(words), new LinkedList<>(words), new Vector<>(words), Collections.emptyList()));
        values.put("Sets", List.of(new HashSet<>(words), new TreeSet<>(words), Collections.singleton(1)));
        values.put("Views", List.of(Collections.unmodifiableList(new ArrayList<>(words)), Collections.unmodifiableMap(new HashMap<>())));

        Map<String, Integer> map = Map.of("k", 1);
        values.put("Maps", List.of(map, new HashMap<>(map), new TreeMap<>(map), new ConcurrentHashMap<>(map), Collections.singletonMap(1, 2)));

        String[] items = {"key", "value"};
        OpenType<?>[] types = {SimpleType.STRING, ArrayType.getPrimitiveArrayType(long[].class)};
        CompositeType rowType = new CompositeType("Row", "a row", items, items, types);
        CompositeData row = new CompositeDataSupport(rowType, items, new Object[] {"a", new long[] {1, 2}});
        TabularData table = new TabularDataSupport(new TabularType("Table", "a table", rowType, new String[] {"key"}));
        table.put(row);
        values.put("Composite", row);
        values.put("Table", table);
        return values;
    }

    static void register(String type, Map<String, Object> values) throws JMException {
        ManagementFactory.getPlatformMBeanServer().registerMBean(new Bean(values), new ObjectName("test:type=" + type));
    }

    public static void main(String[] args) throws Exception {
        Map<String, Object> simple = new HashMap<>(Map.of("B", 1e7));
        simple.put("A", null);

        register("Simple", simple);
        register("Values", values());
        register("Varying", Map.of("Array", new String[] {"a", null}, "Date", new Date(86_400_000)));
        register("Custom", Map.of("Good", 1, "Custom", new Custom(1)));
        register("NotSerializable", Map.of("Good", 1, "Plain", new Object()));
        register("Throwing", Map.of("Good", 1, "Throws", new IllegalStateException("broken")));

        System.out.println("ready");
        Thread.sleep(TimeUnit.MINUTES.toMillis(10));
    }
}
