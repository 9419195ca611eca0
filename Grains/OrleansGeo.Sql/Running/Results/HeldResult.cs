using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>The result of the query of a <see cref="TableFromQuery"/>, from which a later INSERT reads.</summary>
internal sealed class HeldResult(GatewayServices core) : IResultRows
{
    /// <summary>The name of <see cref="AsTable"/>.</summary>
    public const string Name = "result of the query";

    public CursorRows Rows { get; } = new(core, state: null);

    public ImmutableArray<PlanColumn> Columns { get; private set; } = [];

    public int Count => int.CreateSaturating(Rows.Count);

    /// <summary>Begins an attempt at the query.</summary>
    public HeldResult Begin(ImmutableArray<PlanColumn> columns)
    {
        Rows.Dispose();
        Columns = columns;
        return this;
    }

    /// <summary>The rows have the limit of any result if the node has no disk for them.</summary>
    public long Add(SqlValue[] row)
    {
        Rows.Add(row);
        return core.SpillQuota.Settings.NodeBytesMax > 0 ? 0 : MemoryBudget.BytesOf(row);
    }

    public SqlResult ToResult() => new([], []);

    /// <summary>Returns a table with the rows. Like each system table, it has one more column that a star leaves out.</summary>
    public SystemTable AsTable()
    {
        var columns = Columns.Select(static (one, i) => new SystemColumn($"{i}", one.Type, SystemColumnRole.Plain, IsKey: false))
            .Append(new("tableoid", SqlType.Oid, SystemColumnRole.TableOid, IsKey: false));
        return new(Oid: 0, Schema: "", Name, [.. columns], ShowsDefinitions: false, (_, positions, _) => Read(positions));
    }

    private IEnumerable<SqlValue[]> Read(ImmutableArray<int> positions)
    {
        for (var index = 0L; index < Rows.Count; index++)
        {
            yield return [.. positions.Select(Rows.Read(index).ElementAtOrDefault)];
        }
    }
}
