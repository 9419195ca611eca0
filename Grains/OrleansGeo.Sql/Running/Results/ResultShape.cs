using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>The columns of a result, in the forms that callers need. All executions of a plan share it, on any thread.</summary>
internal sealed class ResultShape((string Name, SqlType Type)[] columns, IReadOnlyList<ShownColumn?>? sources = null)
{
    public SqlType[] Types { get; } = Array.ConvertAll(columns, static one => one.Type);

    public ImmutableArray<SqlResultColumn> ForRequests { get; } =
        [.. columns.Select(static one => new SqlResultColumn(one.Name, one.Type.Name))];

    public ImmutableArray<SqlResultColumn> ForConnections { get; } =
        [.. columns.Select((one, i) => ColumnOf(one.Name, one.Type, PlaceOf(sources?[i])))];

    public static ResultShape Of(PreparedQuery query) => new([.. query.Columns.Select(static one => (one.Name, one.Type))], query.Sources);

    /// <summary>Checks that the columns have the types that were described to the client.</summary>
    /// <exception cref="SqlException">They have others.</exception>
    public void CheckDescribed(SqlConnection? connection)
    {
        if (connection is { ResultTypes: [_, ..] described } && !Has(described))
        {
            // Drivers know this text, and prepare the statement again.
            throw new SqlException(SqlStates.FeatureNotSupported, "cached plan must not change result type");
        }
    }

    private bool Has(ImmutableArray<int> oids)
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

    private static SqlResultColumn ColumnOf(string name, SqlType type, (long Table, int Number) place) => new(name, type.Name)
    {
        TypeOid = TypeNames.Oid(type),
        TypeModifier = WireTypes.ModifierOf(type),
        TableOid = (int)place.Table,
        ColumnNumber = place.Number,
    };

    private static (long Table, int Number) PlaceOf(ShownColumn? source) => source switch
    {
        ShownColumn.Stored({ View: not null } view, var position) => (ObjectOids.Of(StoreCatalog.InfoOf(view).Identity), position + 1),
        ShownColumn.Stored(var table, var position) when StoreCatalog.InfoOf(table) is var info && position < info.ColumnIds.Length =>
            (ObjectOids.Of(info.Identity), CatalogTable.NumberOf(info, position)),
        ShownColumn.OfSystem(var table, var position) when position < table.Visible.Length => (table.Oid, position + 1),
        _ => default,
    };
}
