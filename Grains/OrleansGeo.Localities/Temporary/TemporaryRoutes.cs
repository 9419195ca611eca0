using OrleansGeo.Consensus;
using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The temporary objects of one session, as its requests and transactions use them.</summary>
internal interface ITemporaryTables
{
    /// <summary>The catalog of this node, with the temporary objects that the session has committed.</summary>
    SystemView View { get; }

    /// <summary>Begins to serve a new table, which is empty.</summary>
    void Add(long table);

    /// <summary>Executes an operation as the only range of a table would.</summary>
    Task<CallEnd> AskAsync(RequestState scope, long table, RangeOperation operation);
}

/// <summary>
/// Sends the operations on temporary tables to their sessions instead of to ranges. The gateway above it treats such a table like any other
/// that has one range. See docs/adr/0094.
/// </summary>
internal sealed class TemporaryRoutes(IGatewayHost host)
{
    // A transaction on another node also takes ids for the session, so each node has its own.
    private const int BitsOfNode = 40;
    private const int BitsOfStart = 29;

    private readonly Dictionary<long, ITemporaryTables> _owners = [];
    private long _nextId;

    /// <summary>The error for a table whose session has ended, or cannot be reached. Sending the operation again does not help.</summary>
    public static GeoError Unreachable { get; } = new GeoError(
        GeoErrorKind.Unprocessable, "temporary-table-lost", "a temporary table is gone, or the node of its connection cannot be reached")
        .WithState(SqlStates.SerializationFailure);

    /// <summary>Answers a <see cref="RangeOperation.UseTemporaryTable"/>. SQL sets it.</summary>
    public Func<RangeOperation.UseTemporaryTable, Task<RangeOutcome>> AnswerAsync { get; set; } = null!;

    /// <summary>Returns the range that stands for a table on a node.</summary>
    public static RangeDescriptor RangeOf(long table, NodeId node) =>
        new(new(table), TableKeys.Span(table), 1, new Configuration([node], [], [], []), table, SurvivalGoal.Zone, []);

    /// <summary>Returns the first of some consecutive ids. They begin at random, because oids have only their lowest bits.</summary>
    public long TakeIds(int count)
    {
        if (_nextId == 0)
        {
            _nextId = TemporaryTables.FirstId + ((long)host.Self.Id.Value << BitsOfNode) + 1 + host.Prng.Below(1 << BitsOfStart);
        }

        return (_nextId += count) - count;
    }

    public void Add(long table, ITemporaryTables owner) => _owners[table] = owner;

    public void Remove(long table) => _owners.Remove(table);

    /// <summary>Executes an operation on the table of a key, or with <paramref name="before"/> of the last keys before it.</summary>
    public async Task<CallEnd> AskAsync(RequestState scope, Key route, bool before, RangeOperation operation)
    {
        var table = TemporaryTables.IdOf(route, before);
        if (scope.IsOver || !_owners.TryGetValue(table, out var owner))
        {
            var error = scope.IsOver ? GatewayServices.Deadline("the deadline passed during work on a temporary table") : Unreachable;
            return scope.Ended(new(null, error));
        }

        var end = await owner.AskAsync(scope, table, operation);
        scope.AddRowsRead(new(table), end.Outcome);
        return scope.Ended(end);
    }
}
