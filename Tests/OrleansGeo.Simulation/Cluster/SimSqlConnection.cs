using System.Buffers.Binary;
using System.Text;
using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Cluster;

/// <summary>The answer to a batch, with the text of its rows.</summary>
internal sealed record SimSqlAnswer(SqlBatchAnswer Batch)
{
    /// <summary>The SQLSTATE of the error; null after success.</summary>
    public string? State => Batch.Error?.Facts?[SqlFacts.State];

    public GeoError? Error => Batch.Error;

    /// <summary>True after success, and after an error that faults or other transactions explain.</summary>
    public bool IsDoneOrDisturbed =>
        State is null or ['4', '0', ..] or ['5', '3' or '7', ..] or SqlStates.LockNotAvailable or SqlStates.SnapshotTooOld;

    /// <summary>The SQLSTATE after an error, else the rows of all statements, as in "1 a; 2 b".</summary>
    public string Text => State ?? string.Join("; ", Rows.Select(static row => string.Join(' ', row)));

    public IEnumerable<SqlResult> Results => Batch.Commands.SelectMany(static command => command.Items);

    /// <summary>The rows of all statements.</summary>
    public IEnumerable<string?[]> Rows => Results.SelectMany(RowsOf);

    /// <summary>
    /// Returns the rows of each query, the tag of each other statement, and the SQLSTATE, as in "1 a, 2 b; UPDATE 1; 23505".
    /// </summary>
    public override string ToString() => string.Join("; ", Results
        .Select(static result => result.Encoded is null ? $"{result.Command} {result.RowCount}".TrimEnd()
            : string.Join(", ", RowsOf(result).Select(static row => string.Join(' ', row.Select(static value => value ?? "null")))))
        .Concat(State is { } state ? [state] : []));

    private static IEnumerable<string?[]> RowsOf(SqlResult result) => result.Encoded?.Messages.Select(Decode) ?? [];

    private static string?[] Decode(ImmutableArray<byte> message)
    {
        var rest = message.AsSpan(sizeof(short)..);
        var values = new string?[BinaryPrimitives.ReadInt16BigEndian(message.AsSpan())];
        for (var i = 0; i < values.Length; i++)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            values[i] = length < 0 ? null : Encoding.UTF8.GetString(rest.Slice(sizeof(int), length));
            rest = rest[(sizeof(int) + Math.Max(0, length))..];
        }

        return values;
    }
}

/// <summary>A connection of SQL without the protocol: it keeps the session, and sends batches to the store of one node.</summary>
internal sealed class SimSqlConnection(IGeoStore store, string database, bool isOptimistic = false)
{
    public SqlSession Session { get; private set; } =
        new("tester", isOptimistic ? SqlSession.NoSettings.Add(SessionSettings.Optimistic, "on") : SqlSession.NoSettings)
        {
            Link = SqlSessionLink.WithoutConnection(),
        };

    /// <summary>With a <see cref="RequestOptions.Link"/>, its node lists it as a connection.</summary>
    public RequestOptions Options
    {
        get;
        init => (field, Session) = (value, Session with { Link = value.Link ?? Session.Link });
    } = new(TimeSpan.FromSeconds(30));

    /// <summary>The last batch.</summary>
    public Task Sent { get; private set; } = Task.CompletedTask;

    /// <summary>Returns a statement with parameters in the text format, whose types are inferred.</summary>
    public static SqlCommand Command(string text, params string?[] values) =>
        new(text, [.. values.Select(static value => value is null ? Datum.Null : Datum.FromString(value))], [.. new int[values.Length]]);

    /// <summary>Sends a simple query.</summary>
    public Task<SimSqlAnswer> QueryAsync(string text, CancellationToken cancellation = default) =>
        SendAsync(new(Session, [Command(text) with { IsSimple = true }]), cancellation);

    /// <summary>Sends a COPY FROM STDIN with its data in pieces, until one fails.</summary>
    public async Task<SimSqlAnswer> CopyAsync(string text, IReadOnlyList<string> pieces)
    {
        for (var piece = 0; ; piece++)
        {
            var data = new SqlCopyData([.. Encoding.UTF8.GetBytes(pieces[piece])]) { Piece = piece, HasMore = piece < pieces.Count - 1 };
            var command = Command(text) with { IsSimple = true, CopyData = data };
            var answer = await SendAsync(new(Session, [command]) { EndsImplicitBlock = !data.HasMore });
            if (answer.Error is not null || !data.HasMore)
            {
                return answer;
            }
        }
    }

    /// <summary>Ends the connection, as the SQL port does when its client has left.</summary>
    public async Task<SimSqlAnswer> CloseAsync()
    {
        Session.Link!.IsClosing = true;
        var answer = await QueryAsync("ROLLBACK");
        Session.Link.IsClosed = true;
        return answer;
    }

    /// <summary>Sends a batch. If the request itself fails, its error is that of the answer, and the session stays as it is.</summary>
    public Task<SimSqlAnswer> SendAsync(SqlBatch batch, CancellationToken cancellation = default)
    {
        var answer = AskAsync(batch, cancellation);
        Sent = answer;
        return answer;
    }

    private async Task<SimSqlAnswer> AskAsync(SqlBatch batch, CancellationToken cancellation)
    {
        var sent = await store.ExecuteSqlBatchAsync(database, batch, Options, cancellation);
        Session = sent.Value?.Session ?? Session;
        return new(sent.Value ?? new(Session, []) { Error = SqlErrors.WithState(sent.Error!) });
    }
}
