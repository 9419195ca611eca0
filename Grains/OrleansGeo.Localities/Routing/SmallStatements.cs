using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>
/// The texts of SQL whose last plan on this node accessed only a few rows by key. A text alone does not show its work, so SQL is bulk work
/// at first. These texts are queued as small requests instead, and so share their calls, writes and syncs. See docs/adr/0033.
/// </summary>
internal sealed class SmallStatements
{
    private const int StatementsMax = 1_024;
    private const int CharsMax = 1 << 10;
    private const int ParametersMax = 100;
    private const long ParameterBytesMax = 4 << 10;

    private volatile ImmutableHashSet<Statement> _known = [];

    /// <summary>Can be called from any thread.</summary>
    public bool Contains(ExecuteSql request) => StatementOf(request) is { } statement && _known.Contains(statement);

    /// <summary>Records the size of the plan of a whole request. Call it on the gateway's thread.</summary>
    public void Note(ExecuteSql request, bool isSmall)
    {
        if (StatementOf(request) is { } statement && _known.Contains(statement) != isSmall)
        {
            _known = !isSmall ? _known.Remove(statement) : _known.Count < StatementsMax ? _known.Add(statement) : [statement];
        }
    }

    // The types of the parameters decide whether a key serves.
    private static Statement? StatementOf(ExecuteSql request) =>
        request.Sql is { Text.Length: <= CharsMax, Parameters.Length: <= ParametersMax } sql
        && HeapSize.Of(sql.Parameters) <= ParameterBytesMax
            ? new(request.Database, sql.Text, sql.Parameters.Aggregate(0L, static (hash, one) => unchecked((31 * hash) + (byte)one.Type)))
            : null;

    private readonly record struct Statement(string Database, string Text, long TypesHash);
}
