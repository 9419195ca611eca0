using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>
/// Writes statements that change the rows of a <see cref="RandomSchema"/>, also with values of other types. New rows get new ids, and
/// an update assigns only constants, so no effect depends on the order in which a table is read.
/// </summary>
internal sealed class TypedWrites(Prng random, TypedQueries queries)
{
    private int _lastId = 100;

    /// <inheritdoc cref="RandomWrites.MayPassKeys"/>
    public bool MayPassKeys { get; private set; }

    public string Next(RandomTable table)
    {
        MayPassKeys = false;
        var few = random.Maybe(0.7, () => $" AND x.id % 3 = {random.Below(3)}");
        var assignments = string.Join(", ", Assigned(table).Select(column => $"{column.Name} = {Value(column)}"));
        return random.Below(10) switch
        {
            < 4 => Insert(table),
            < 9 => $"UPDATE {table.Name} x SET {assignments} WHERE {queries.Condition(table)}{few}",
            _ => $"DELETE FROM {table.Name} x WHERE {queries.Condition(table)}{few}",
        } + random.Pick("", " RETURNING *");
    }

    private RandomColumn[] Assigned(RandomTable table) =>
        random.Some(2, table.Columns.Skip(random.Chance(0.3) ? 1 : RandomTable.FirstTyped));

    // A numeric without a precision would take numbers with more digits than a column holds.
    private string Value(RandomColumn column) =>
        column.Type != SqlType.Numeric && random.Chance(0.1) ? queries.TypedValue(column) : RandomTable.Literal(column.Draw(random));

    private string Insert(RandomTable table)
    {
        var firstId = _lastId + 1;
        var rows = random.Several(2, () => $"({++_lastId}, {string.Join(", ", table.Columns.Skip(1).Select(Value))})");
        var unique = table.Keys.Where(index => index.IsUnique).ToList();
        return $"INSERT INTO {table.Name} VALUES {rows}" + random.Below(4) switch
        {
            0 => " ON CONFLICT DO NOTHING",
            < 3 when unique.Count > 0 && random.Pick(unique) is var key =>
                $" ON CONFLICT ({table.ColumnsOf(key)}){key.Where} DO UPDATE SET {Assign(Assigned(table))}",
            _ => "",
        };

        string Assign(RandomColumn[] columns)
        {
            MayPassKeys = _lastId > firstId
                && unique.Exists(index => index.Parts.Any(part => columns.Contains(table.Columns[part.Column])));
            return string.Join(", ", columns.Select(column => $"{column.Name} = excluded.{column.Name}"));
        }
    }
}
