package dev.freno.cli;

import dev.freno.cli.TwinDatabases.ServerProduct;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A statement with {@code {chunk}} on random tables, both as arguments of {@code freno change} and as the equivalent plain
 * SQL. The placeholder is in a good place for even seeds, and in a bad place for odd seeds.
 *
 * <p>In the SQL templates, {@code ~} stands for a random number below 100, and {@code ?} for one from 1 to 5.
 *
 * @param about the case's category in the summary: where {@code {chunk}} is placed
 * @param tables the statements that create and fill the tables
 * @param plain the equivalent plain statements, which run in one transaction
 * @param arguments the arguments of {@code freno change}, without the database address
 */
record RandomChangeCase(String about, List<String> tables, List<String> plain, List<String> arguments) {
    /** Statements in which {@code {chunk}} restricts all changed rows, and no result depends on another chunk. */
    private static final String GOOD_PLACE = """
            update orders set times = times + 1 where {chunk}
            update orders set times = times + 1 where state = 'old' and {chunk}
            update orders set times = times + 1 where (total < ~ or total > ~) and {chunk}
            update orders set times = times + 1, state = '{chunk}' where total < ~ and {chunk}
            delete from orders where {chunk} and total < ~
            delete from orders where shop in (select id from shops where region = ?) and {chunk}
            insert into old_orders (n, total) select n, total from orders where total < ~ and {chunk} --table orders
            insert into audit select n, total from orders where total < ~ and {chunk}; delete from orders where total < ~ and {chunk}
            """;

    private static final String BAD_PLACE = """
            update orders set times = times + 1 where total < ~ or total > ~ and {chunk}
            update orders set times = times + 1 where total < ~ -- and {chunk}
            update orders set times = times + 1 where total < ~ /* and {chunk} */
            update orders set total = (select count(*) from shops where shops.id < orders.shop and {chunk})
            update orders set id = id + 1000000, times = times + 1 where {chunk}
            delete from orders where not (total < ~ and {chunk})
            delete from orders where not exists (select 1 from shops where shops.id = orders.shop and shops.quota > ~ and {chunk})
            delete from items where not exists (select 1 from orders where orders.n = items.ordered and {chunk})
            delete from items where ordered in (select n from orders where state = 'old' and {chunk})
            insert into audit select customer, sum(total) from orders where {chunk} group by customer --table orders
            insert into audit select distinct customer, 1 from orders where {chunk} --table orders
            insert into audit select n, row_number() over (order by n) from orders where {chunk} --table orders
            """;

    private static final String GOOD_JOIN_OF_MYSQL = """
            update orders join shops on shops.id = orders.shop set orders.total = shops.quota where orders.{chunk}
            delete o from orders o join shops s on s.id = o.shop where s.region < ? and o.{chunk} --table orders
            """;

    private static final String BAD_JOIN_OF_MYSQL = """
            update shops join orders on shops.id = orders.shop set orders.times = orders.times + 1 where orders.{chunk}
            update shops join orders on shops.id = orders.shop set shops.quota = shops.quota + 1 where orders.{chunk} --table orders
            update shops join orders on shops.id = orders.shop set orders.times = orders.times + 1 where shops.{chunk} --table orders
            delete o from orders o left join items i on i.ordered = o.n and o.{chunk} where i.id is null --table orders
            delete o from orders o join orders newer on newer.mail = o.mail and newer.n > o.n where newer.{chunk} --table orders
            update orders set times = times + 1 where total < ~ # and {chunk}
            """;

    private static final String GOOD_JOIN_OF_POSTGRESQL = """
            update orders set total = shops.quota from shops where shops.id = orders.shop and orders.{chunk}
            update orders o set total = s.quota from shops s where s.id = o.shop and o.{chunk}
            delete from orders using shops where shops.id = orders.shop and shops.region < ? and orders.{chunk}
            with gone as (delete from orders where total < ~ and {chunk} returning n, total) insert into audit select * from gone --table orders
            """;

    private static final String BAD_JOIN_OF_POSTGRESQL = """
            update shops set quota = quota + 1 from orders where shops.id = orders.shop and orders.{chunk} --table orders
            update orders set total = s.sum from (select customer, sum(total) as sum from orders where {chunk} group by customer) s where s.customer = orders.customer --table orders
            delete from orders o using orders newer where newer.mail = o.mail and newer.n > o.n and newer.{chunk}
            delete from orders using shops where shops.id = orders.shop and shops.region < ? and shops.{chunk}
            update orders set times = times + 1 where state = $$it's$$ or total < ~ or state = $$that's$$ and {chunk}
            """;

    /** Row-level triggers. Each line has the trigger's event, followed by the statement that the trigger executes. */
    private static final String TRIGGERS = """
            delete insert into audit values (old.n, old.total)
            update insert into audit values (old.n, old.total)
            delete update shops set open = open - 1 where id = old.shop
            update update shops set quota = quota + 1 where id = new.shop
            """;

    /** Triggers that change their own table, which only PostgreSQL allows. */
    private static final String TRIGGERS_ON_THE_TABLE_ITSELF = """
            delete update orders set total = total + 40 where follows = old.n
            delete delete from orders where follows = old.n
            """;

    private static final String KEYS = """
            id
            day, id
            code
            code, id
            """;

    private static final String COLUMNS =
            "id, day, code, n, customer, shop, follows, created, total, state, mail, times";

    private static final int MOST_ROWS = 1_200;
    private static final int SHOPS = 20;

    static RandomChangeCase of(ServerProduct server, long seed) {
        return new CaseGenerator(server, new Random(seed)).generate(seed % 2 == 0);
    }

    /** Lists this case's collation, keys and triggers, for the report of a failure. */
    String describeSchemaVariant() {
        return Pattern.compile(
                        "collate \\S+|primary key \\([^)]{2,}\\)|foreign key .*?\\)\\w* references [^,]*|(?<=after ).*")
                .matcher(
                        tables.stream().filter(sql -> !sql.startsWith("insert")).collect(Collectors.joining("\n")))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining("; "));
    }

    /** Generates a case. All choices come from one random number generator, so that a seed reproduces the case. */
    private static final class CaseGenerator {
        private final Random random;
        private final boolean isPostgres;
        private final int rows;

        CaseGenerator(ServerProduct server, Random random) {
            this.random = random;
            this.isPostgres = server == ServerProduct.POSTGRESQL;
            random.nextInt(); // Skip the first value, which is similar for adjacent seeds.
            this.rows = 50 + random.nextInt(MOST_ROWS);
        }

        RandomChangeCase generate(boolean isGood) {
            List<String> tables = schemaAndDataSql();
            String joins = isPostgres
                    ? isGood ? GOOD_JOIN_OF_POSTGRESQL : BAD_JOIN_OF_POSTGRESQL
                    : isGood ? GOOD_JOIN_OF_MYSQL : BAD_JOIN_OF_MYSQL;
            String[] command = fillRandomTemplate((isGood ? GOOD_PLACE : BAD_PLACE) + joins)
                    .split(" --table ");
            List<String> statements = List.of(command[0].split("; "));
            List<String> arguments = new ArrayList<>(statements);
            if (command.length > 1) {
                arguments.addAll(List.of("--table", command[1]));
            }
            return new RandomChangeCase(
                    isGood ? "{chunk} in a good place" : "{chunk} in a bad place",
                    tables,
                    statements.stream()
                            .map(sql -> sql.replaceAll("(?<!')(\\w+\\.)?\\{chunk}", "1 = 1"))
                            .toList(),
                    arguments);
        }

        /** Picks a random line of the templates, and replaces its placeholders with random values. */
        private String fillRandomTemplate(String templates) {
            List<String> lines = templates.lines().toList();
            String line = lines.get(random.nextInt(lines.size()));
            return line.replace("~", "" + random.nextInt(100)).replace("?", "" + (1 + random.nextInt(5)));
        }

        private boolean isChanceOneIn(int number) {
            return random.nextInt(number) == 0;
        }

        private List<String> schemaAndDataSql() {
            String collation = isPostgres
                    ? fillRandomTemplate("\"C\"\n\"en-x-icu\"\n\"de-x-icu\"")
                    : fillRandomTemplate("utf8mb4_general_ci\nutf8mb4_bin\nutf8mb4_unicode_ci");
            List<String> made = new ArrayList<>(List.of(
                    "create table shops (id int primary key, region int, quota int, open int)",
                    "create table audit (n int, total int)",
                    "create table orders (id int not null, day date not null, code varchar(20) collate " + collation
                            + " not null, n int not null unique, customer int, shop int, follows int, created date,"
                            + " total int, state varchar(9), mail varchar(20), times int not null, primary key ("
                            + fillRandomTemplate(KEYS) + ")" + randomForeignKeySql("follows") + ")",
                    "create table items (id int primary key, ordered int, note varchar(9)"
                            + randomForeignKeySql("ordered") + ")",
                    "create table old_orders (moved int default 1, times int, mail varchar(20), state varchar(9), total int,"
                            + " created date, follows int, shop int, customer int, n int not null"
                            + (random.nextBoolean() ? " unique" : "")
                            + ", code varchar(20), day date, id int)"));
            for (String column : List.of("created", "state", "total", "customer", "shop", "follows")) {
                if (random.nextBoolean()) {
                    made.add("create index by_" + column + " on orders (" + column + ")");
                }
            }
            made.addAll(List.of(
                    "insert into shops values "
                            + valuesListSql(
                                    SHOPS, n -> List.of(n, random.nextInt(6), random.nextInt(100), rows / SHOPS)),
                    "insert into orders (" + COLUMNS + ") values " + valuesListSql(rows, this::randomOrderRow),
                    "insert into items values "
                            + valuesListSql(
                                    rows,
                                    n -> List.of(n, 1 + random.nextInt(rows), isChanceOneIn(9) ? "'late'" : "null"))));
            if (isChanceOneIn(6)) {
                made.add("insert into old_orders (n) values (" + (1 + random.nextInt(rows)) + ")");
            }
            if (isChanceOneIn(3)) {
                String does = fillRandomTemplate(TRIGGERS + (isPostgres ? TRIGGERS_ON_THE_TABLE_ITSELF : ""));
                // MySQL and MariaDB fire no trigger for rows that a cascade deletes. The result would then depend on
                // the order of the deletes, so such a case gets no trigger.
                boolean isByOrder = !isPostgres
                        && does.startsWith("delete")
                        && made.stream()
                                .anyMatch(table -> table.contains("(follows) references orders (n) on delete cascade"));
                made.addAll(isByOrder ? List.of() : createTriggerSql(does));
            }
            return made;
        }

        private String randomForeignKeySql(String column) {
            return random.nextBoolean()
                    ? ""
                    : ", foreign key (" + column + ") references orders (n) "
                            + (isChanceOneIn(8) ? "" : fillRandomTemplate("on delete cascade\non delete set null"));
        }

        private List<String> createTriggerSql(String does) {
            String[] parts = does.split(" ", 2);
            String begin = "create trigger watching after " + parts[0] + " on orders for each row ";
            return isPostgres
                    ? List.of(
                            "create function watching() returns trigger language plpgsql as $$begin " + parts[1]
                                    + "; return null; end$$",
                            begin + "execute function watching()")
                    : List.of(begin + parts[1]);
        }

        private List<Object> randomOrderRow(int n) {
            String mail = (char) ((isChanceOneIn(2) ? 'a' : 'A') + n % 3) + "" + random.nextInt(1 + rows / 2);
            return List.of(
                    n * 7_919L % 100_003, // The ids have a different order than n.
                    "'" + LocalDate.of(2020, 1, 1).plusDays(n % 40) + "'",
                    "'" + List.of("a", "A", "ä", "Z", "_", " ", "-", "ß").get(random.nextInt(8)) + n + "'",
                    n,
                    isChanceOneIn(20) ? "null" : random.nextInt(9),
                    1 + random.nextInt(SHOPS),
                    n < 12 || isChanceOneIn(3) ? "null" : n / (2 + random.nextInt(5)),
                    isChanceOneIn(20) ? "null" : "'" + LocalDate.of(2020, 1, 1).plusDays(random.nextInt(900)) + "'",
                    isChanceOneIn(20) ? "null" : random.nextInt(100),
                    isChanceOneIn(20) ? "null" : isChanceOneIn(3) ? "'old'" : "'new'",
                    isChanceOneIn(20) ? "null" : "'" + mail + "'",
                    0);
        }

        private static String valuesListSql(int rows, IntFunction<List<Object>> row) {
            return IntStream.rangeClosed(1, rows)
                    .mapToObj(
                            n -> row.apply(n).stream().map(String::valueOf).collect(Collectors.joining(", ", "(", ")")))
                    .collect(Collectors.joining(", "));
        }
    }
}
