namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Writes queries over all columns of a <see cref="RandomSchema"/>, whose results are determined. They follow its keys, and compare columns
/// with values of other types. The first table of a query is called x, and the second y.
/// </summary>
internal sealed class TypedQueries(Prng random, RandomSchema schema)
{
    public bool IsLarge => schema.IsLarge;

    public string Next()
    {
        var (table, other) = (random.Pick(schema.Tables), random.Pick(schema.Tables));
        var (from, columns) = ($"{table.Name} x{random.Maybe(0.75, () => $" WHERE {Condition(table)}")}", KeyColumns(table));
        var (names, shown) = (List(columns, c => $"x.{c.Name}"), List(columns, c => c.Sample.Canonical($"x.{c.Name}") + $" AS c{c.Name}"));
        var any = Column(table).Name;
        return random.Below(19) switch
        {
            0 or 1 => $"SELECT * FROM {table.Name} x WHERE {Condition(table)}",
            2 or 3 => $"SELECT {names}{random.Pick("", ", x.id", $", x.{any}", $", x.{any}::text")} FROM {from}",
            4 => $"SELECT {random.Pick("*", $"x.id, x.{any}")} FROM {from} {Order([.. columns, table.Columns[0]])}",
            5 => $"SELECT {shown} FROM {from} {Order(columns)}",
            6 => $"SELECT {random.Several(3, () => Aggregate(table, "x"))} FROM {from}",
            7 => $"SELECT {shown}, {random.Several(2, () => Aggregate(table, "x"))} FROM {from} GROUP BY {names}",
            8 => $"SELECT {shown} FROM (SELECT DISTINCT {names} FROM {from}) x",
            9 or 10 => $"SELECT x.id, x.{any}, y.id, y.{Column(other).Name} FROM {Join(table, other)}",
            11 => $"SELECT x.id, {Aggregate(other, "y")} FROM {Join(table, other)} GROUP BY x.id",
            12 => $"SELECT x.id FROM {table.Name} x WHERE {Subquery(table, other)}",
            13 or 14 => InIndexOrder(table),
            15 => JoinByIndex(other),
            16 => FirstOfList(table),
            17 => $"SELECT {random.Several(2, () => Aggregate(table, "x"))} FROM (SELECT * FROM {from} UNION ALL TABLE {table.Name}) x",
            _ => $"SELECT count(*) FROM (SELECT x.{any} FROM {from} {random.Pick("UNION", "INTERSECT", "EXCEPT ALL")} "
                + $"SELECT {any} FROM {other.Name}) y",
        };
    }

    /// <summary>Returns a subquery with the columns that <see cref="RandomQueries"/> needs.</summary>
    public string Source()
    {
        var (table, other) = (random.Pick(schema.Tables), random.Pick(schema.Tables));
        return random.Chance(0.7) ? $"(SELECT id, a, b, t FROM {table.Name} x WHERE {Condition(table)})"
            : $"(SELECT x.id, y.a, x.b, y.t FROM {Join(table, other)} ORDER BY x.id, y.id LIMIT 9)";
    }

    /// <summary>Returns a condition on the row x of a table.</summary>
    public string Condition(RandomTable table, string row = "x") => random.Below(12) switch
    {
        < 4 => KeyCondition(table, row),
        4 => $"{Condition(table, row)} AND {Condition(table, row)}",
        5 => $"({Condition(table, row)} OR {Condition(table, row)})",
        6 when random.Chance(0.5) => $"NOT ({Condition(table, row)})",
        7 when KeyColumns(table) is { Length: > 1 } columns => $"({List(columns, column => $"{row}.{column.Name}")}) "
            + (random.Chance(0.6) ? $"{Comparison()} ({List(columns, Value)})"
                : $"IN ({random.Several(3, () => $"({List(columns, Value)})")})"),
        8 when random.Chance(0.5) => LongOr(table, row),
        _ => Test(Column(table), row),
    };

    /// <summary>Returns a value of the family of a column, with a cast to its own type.</summary>
    public string TypedValue(RandomColumn column)
    {
        var type = random.Pick(column.Family.Types);
        return $"'{random.Pick(type.Values)}'::{type.Cast}";
    }

    private static string List(RandomColumn[] columns, Func<RandomColumn, string> text) => string.Join(", ", columns.Select(text));

    private string Comparison() => random.Pick("=", "=", "<", "<=", ">", ">=", "<>");

    private RandomColumn Column(RandomTable table) =>
        random.Pick(random.Chance(0.9) ? table.Columns[RandomTable.FirstTyped..] : table.Columns);

    // The last keys are the drawn ones.
    private RandomIndex Key(RandomTable table) => random.Chance(0.25) ? table.Keys.First() : random.Pick([.. table.Keys.TakeLast(3)]);

    private RandomColumn[] KeyColumns(RandomTable table) => random.Chance(0.2) ? [Column(table)]
        : [.. Key(table).Parts.Take(1 + random.Below(4)).Select(part => table.Columns[part.Column])];

    private string Value(RandomColumn column) => random.Below(20) switch
    {
        0 => "NULL",
        < 4 when column.Family.Others.Length > 0 => random.Pick(column.Family.Others),
        < 12 => TypedValue(column),
        _ => RandomTable.Literal(random.Pick(column.Sample.Values)),
    };

    private string Test(RandomColumn column, string row)
    {
        var (name, family) = ($"{row}.{column.Name}", column.Family);
        return random.Below(16) switch
        {
            0 => $"{name} IS {random.Pick("", "NOT ")}NULL",
            1 or 2 => $"{name} {random.Pick("IN", "IN", "IN", "NOT IN")} ({random.Several(4, () => Value(column))})",
            3 when column.Type.Element is null => $"{name} = ANY (ARRAY[{random.Several(4, () => TypedValue(column))}])",
            4 or 5 => $"{name} BETWEEN {Value(column)} AND {Value(column)}",
            6 => $"{Value(column)} {Comparison()} {name}",
            7 => $"{name} IS {random.Pick("", "NOT ")}DISTINCT FROM {Value(column)}",
            8 => $"({name} {Comparison()} {Value(column)} OR {name} = {Value(column)})",
            9 when family.Casts.Length > 0 => $"{name}::{random.Pick(family.Casts)} {Comparison()} {TypedValue(column)}",
            10 or 11 or 12 when family.Tests.Length > 0 => random.Pick(family.Tests).Replace("#", name),
            _ => $"{name} {Comparison()} {Value(column)}",
        };
    }

    private string KeyCondition(RandomTable table, string row)
    {
        var key = Key(table);
        return KeyCondition(table, row, key, equal: random.Below(key.Parts.Length + 1));
    }

    // The first parts of a key have the values of a row that exists, and the next one may have any test.
    private string KeyCondition(RandomTable table, string row, RandomIndex key, int equal)
    {
        var values = table.Rows.Count > 0 ? random.Pick(table.Rows) : table.DrawRow(0);
        var next = key.Parts.Skip(equal).Take(equal == 0 || random.Chance(0.7) ? 1 : 0);
        return string.Join(" AND ", [.. key.Parts[..equal].Select(Equality), .. next.Select(TestOf), .. Predicate(key, row)]);

        string Equality(RandomPart part)
        {
            var (column, value) = (table.Columns[part.Column], RandomTable.Literal(values[part.Column]));
            var (name, computed) = (part.Of($"{row}.{column.Name}"), part.Of($"({value}::{column.Type})"));
            return random.Chance(0.1) ? $"{name} IS NOT DISTINCT FROM {computed}"
                : values[part.Column] is null ? $"{name} IS NULL"
                : part.Form != "#" ? random.Chance(0.3) ? $"{name} IN ({computed}, {Drawn(part)})" : $"{name} = {computed}"
                : random.Chance(0.3) ? $"{name} IN ({value}, {Value(column)})"
                : $"{name} = {value}{random.Maybe(0.5, () => $"::{column.Type}")}";
        }

        string TestOf(RandomPart part) => part.Form == "#" ? Test(table.Columns[part.Column], row)
            : part.Of($"{row}.{table.Columns[part.Column].Name}")
                + random.Pick($" {Comparison()} {Drawn(part)}", $" BETWEEN {Drawn(part)} AND {Drawn(part)}", " IS NOT NULL");

        string Drawn(RandomPart part) =>
            part.Of($"({RandomTable.Literal(table.Columns[part.Column].Draw(random))}::{table.Columns[part.Column].Type})");
    }

    // Another predicate may or may not imply that of the index.
    private string[] Predicate(RandomIndex key, string row) => key.Predicate is null || random.Chance(0.1) ? []
        : [(random.Chance(0.6) ? key.Predicate : random.Pick(RandomIndex.Predicates)).Replace("#", $"{row}.")];

    private string InIndexOrder(RandomTable table)
    {
        var (key, isReversed) = (Key(table), random.Chance(0.5));
        var equal = random.Below(key.Parts.Length);
        string[] conditions = equal > 0 || random.Chance(0.5) ? [KeyCondition(table, "x", key, equal)] : ["true", .. Predicate(key, "x")];
        var order = key.Parts[equal..].Select(part => part.Of($"x.{table.Columns[part.Column].Name}")
            + (random.Chance(0.15) ? RandomPart.DrawOrder(random) : isReversed ? part.ReverseOrder : part.Order));
        return $"SELECT {random.Pick("*", "x.id")} FROM {table.Name} x WHERE {string.Join(" AND ", conditions)} "
            + $"ORDER BY {string.Join(", ", order)}, x.id{random.Maybe(0.8, () => $" LIMIT {1 + random.Below(5)}")}";
    }

    private string LongOr(RandomTable table, string row)
    {
        var key = Key(table);
        var equal = random.Below(key.Parts.Length + 1);
        return $"({string.Join(" OR ", Enumerable.Range(0, 9).Select(_ => KeyCondition(table, row, key, equal)))})";
    }

    private string FirstOfList(RandomTable table)
    {
        var columns = Array.ConvertAll(Key(table).Parts, part => table.Columns[part.Column]);
        var values = random.Several(4, () => $"{RandomTable.Literal(random.Pick(columns[0].Sample.Values))}::{columns[0].Type}");
        var test = columns[0].Type.Element is null && random.Chance(0.5) ? $"= ANY (ARRAY[{values}])" : $"IN ({values})";
        return $"SELECT x.id FROM {table.Name} x WHERE x.{columns[0].Name} {test}{random.Maybe(0.3, () => $" AND {Condition(table)}")} "
            + Order([.. columns[random.Below(2)..], table.Columns[0]]);
    }

    private string JoinByIndex(RandomTable other)
    {
        var key = Key(other);
        var matches = key.Parts.Take(1 + random.Below(2)).Select(part => (Part: part, other.Columns[part.Column].Name)).Select(one =>
            $"{one.Part.Of($"y.{one.Name}")} {random.Pick("=", "=", "IS NOT DISTINCT FROM")} {one.Part.Of($"z.{one.Name}")}");
        return $"SELECT z.id, y.id FROM {other.Name} z {random.Pick("JOIN", "LEFT JOIN")} {other.Name} y "
            + $"ON {string.Join(" AND ", [.. matches, .. Predicate(key, "y")])} WHERE z.id IN (0, 1, 2, 3)";
    }

    private string Order(RandomColumn[] columns)
    {
        var direction = random.Pick("", "", " DESC", " NULLS FIRST", " DESC NULLS LAST");
        return $"ORDER BY {List(columns, column => $"x.{column.Name}{(random.Chance(0.9) ? direction : " DESC")}")}"
            + random.Maybe(0.8, () => $" LIMIT {1 + random.Below(5)}") + random.Maybe(0.2, () => $" OFFSET {random.Below(4)}");
    }

    private string Aggregate(RandomTable table, string row)
    {
        var (column, filter) = (Column(table), random.Maybe(0.1, () => $" FILTER (WHERE {Condition(table, row)})"));
        var name = $"{row}.{column.Name}";
        return random.Below(7) switch
        {
            < 2 when column.Sample.HasExtremes => column.Sample.Canonical($"{random.Pick("min", "max")}({name}){filter}"),
            < 4 when column.Sample.HasSum => $"{random.Pick("sum", "avg")}({name}){filter}",
            < 4 when column.Type == SqlType.Boolean => $"{random.Pick("bool_and", "bool_or")}({name}){filter}",
            4 => $"count(*){filter}",
            _ => $"count({random.Pick("", "", "DISTINCT ")}{name}){filter}",
        };
    }

    private string Match(RandomTable other) => string.Join(" AND ", KeyColumns(other).Select(column =>
        column.Type.IsString && random.Chance(0.2) ? $"lower(y.{column.Name}) = lower(x.{column.Name})"
        : $"y.{column.Name} {(random.Chance(0.85) ? "=" : Comparison())} x.{column.Name}"));

    private string Join(RandomTable table, RandomTable other) =>
        $"{table.Name} x {random.Pick("JOIN", "JOIN", "LEFT JOIN")} {other.Name} y ON {Match(other)}"
        + random.Maybe(0.3, () => $" AND {Condition(other, "y")}") + random.Maybe(0.8, () => $" WHERE {Condition(table)}");

    private string Subquery(RandomTable table, RandomTable other)
    {
        var (name, filter) = (KeyColumns(table)[0].Name, random.Maybe(0.6, () => $" AND {Condition(other, "y")}"));
        return random.Chance(0.5) ? $"{random.Pick("", "NOT ")}EXISTS (SELECT FROM {other.Name} y WHERE {Match(other)}{filter})"
            : $"x.{name} {random.Pick("IN", "IN", "NOT IN", "< ALL")} (SELECT y.{name} FROM {other.Name} y WHERE true{filter})";
    }
}
