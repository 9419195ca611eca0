namespace OrleansGeo.Sql;

/// <summary>The columns of a result, in the forms that callers need. All executions of a plan share it, on any thread.</summary>
internal sealed class ResultShape((string Name, SqlType Type)[] columns)
{
    public SqlType[] Types { get; } = Array.ConvertAll(columns, static one => one.Type);

    public ImmutableArray<SqlResultColumn> ForRequests { get; } =
        [.. columns.Select(static one => new SqlResultColumn(one.Name, one.Type.Name))];

    public ImmutableArray<SqlResultColumn> ForConnections { get; } = [.. columns.Select(static one => ColumnOf(one.Name, one.Type))];

    /// <summary>Returns a column as a connection describes it.</summary>
    public static SqlResultColumn ColumnOf(string name, SqlType type) =>
        new(name, type.Name) { TypeOid = TypeNames.Oid(type), TypeModifier = WireTypes.ModifierOf(type) };

    /// <summary>True if the columns have the types with these oids.</summary>
    public bool Has(ImmutableArray<int> oids)
    {
        for (var i = 0; i < Math.Min(oids.Length, Types.Length); i++)
        {
            if (ForConnections[i].TypeOid != oids[i])
            {
                return false;
            }
        }

        return oids.Length == Types.Length;
    }
}
