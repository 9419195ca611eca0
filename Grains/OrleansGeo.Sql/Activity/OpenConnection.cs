using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>What a connection of this node does. A batch only stores a few fields here.</summary>
/// <param name="port">The connection in the SQL port.</param>
/// <param name="database">Its database.</param>
/// <param name="source">Its client.</param>
/// <param name="beganUnixMs">The time of its first batch.</param>
internal sealed class OpenConnection(SqlCancelTarget port, string database, RequestSource? source, long beganUnixMs)
{
    // An idle connection must not keep a long text.
    private const int KeptCharsMax = 4 * StatementText.CharsMax;

    private string _lastText = "";
    private bool _hasLiterals;

    public SqlCancelTarget Port => port;

    public string Database => database;

    public RequestSource? Source => source;

    public long BeganUnixMs => beganUnixMs;

    /// <summary>The id that its database had at its last batch.</summary>
    public long? DatabaseId { get; set; }

    /// <summary>The session, which a running batch changes.</summary>
    public SessionState State { get; private set; } = null!;

    /// <summary>The batch that runs; null while it waits for its client.</summary>
    public SqlBatch? Running { get; private set; }

    /// <summary>The start of its last batch with commands; null before the first.</summary>
    public long? QueryBeganUnixMs { get; private set; }

    /// <summary>The start of the running batch, or else the end of the last one.</summary>
    public long ChangedUnixMs { get; private set; }

    /// <summary>The monotonic time of the end of the last batch that has left a block open.</summary>
    public long IdleSince { get; private set; }

    public void Begin(SqlBatch batch, SessionState state, long nowUnixMs)
    {
        (Running, State, ChangedUnixMs) = (batch, state, nowUnixMs);
        QueryBeganUnixMs = batch.Commands.IsEmpty ? QueryBeganUnixMs : nowUnixMs;
    }

    public void End(TimeProvider time, long nowUnixMs)
    {
        if (Running!.Commands is [.., { Text: var text }])
        {
            _hasLiterals = text.Length <= KeptCharsMax;
            _lastText = _hasLiterals ? text : StatementText.Of(text);
        }

        (Running, ChangedUnixMs, IdleSince) = (null, nowUnixMs, State.Session.Block is null ? 0 : time.GetTimestamp());
    }

    /// <summary>Returns a function for the text of its running batch, or else of its last command. Any thread may call that.</summary>
    public Func<string> CaptureText()
    {
        var (commands, last, hasLiterals) = (Running?.Commands ?? [], _lastText, _hasLiterals);
        return commands.IsEmpty ? () => hasLiterals ? StatementText.Of(last) : last : () => TextOf(commands);
    }

    private static string TextOf(ImmutableArray<SqlCommand> commands)
    {
        var all = StatementText.Of(commands[0].Text);
        foreach (var next in commands.Skip(1).Select(static command => StatementText.Of(command.Text)))
        {
            if (all.Length + next.Length > StatementText.CharsMax)
            {
                return $"{all}; {StatementText.Ellipsis}";
            }

            all = $"{all}; {next}";
        }

        return all;
    }
}
