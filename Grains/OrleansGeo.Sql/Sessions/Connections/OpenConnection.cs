using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The activity of a connection of this node. A batch only stores a few fields here.</summary>
/// <param name="host">The node.</param>
/// <param name="link">The connection in the SQL port.</param>
/// <param name="database">Its database.</param>
/// <param name="source">Its client.</param>
/// <param name="beganUnixMs">The time of its first batch.</param>
internal sealed class OpenConnection(IGatewayHost host, SqlSessionLink link, string database, RequestSource? source, long beganUnixMs)
{
    // An idle connection must not keep a longer text, except for a short time.
    private const int KeptCharsMax = 4 * StatementText.CharsMax;

    private static readonly TimeSpan s_longTextKept = TimeSpan.FromSeconds(2);

    // The text of the last command, until it is passed to _shown.
    private string? _lastText = "";
    private Lazy<string>? _shown;
    private bool _isShortening;
    private long _blockUsedAt;

    public SqlSessionLink Link => link;

    public string Database => database;

    public RequestSource? Source => source;

    public long BeganUnixMs => beganUnixMs;

    /// <summary>The id that its database had at its last batch.</summary>
    public long? DatabaseId { get; set; }

    /// <summary>Its temporary objects; null until it creates one.</summary>
    public TemporaryStore? Temporary { get; set; }

    /// <summary>The session, which a running batch changes. Each batch has another object.</summary>
    public SessionState State { get; private set; } = null!;

    /// <summary>The batch that runs; else null.</summary>
    public SqlBatch? Running { get; private set; }

    /// <summary>False while it waits for the next statement of its client.</summary>
    public bool IsActive => Running is not null || link.IsTransferring;

    /// <summary>The start of its last batch with commands; null before the first.</summary>
    public long? QueryBeganUnixMs { get; private set; }

    /// <summary>The start of the running batch, or else the end of the last batch or transfer.</summary>
    public long ChangedUnixMs
    {
        get => !IsActive && TransferEnd is not long.MinValue and var end
            ? Math.Max(field, host.WallTime.WallMillis - (long)host.Time.GetElapsedTime(end).TotalMilliseconds)
            : field;
        private set;
    }

    /// <summary>The monotonic time since which its block has waited for the client.</summary>
    public long IdleSince => Math.Max(_blockUsedAt, TransferEnd);

    private long TransferEnd => link.ObserveTransfer(host.Time.GetTimestamp());

    // The function runs on any thread, and its text is dropped then.
    private Lazy<string> Shown
    {
        get
        {
            if (_lastText is { } text)
            {
                (_shown, _lastText) = (new(() => StatementText.Of(text), LazyThreadSafetyMode.PublicationOnly), null);
            }

            return _shown!;
        }
    }

    public void Begin(SqlBatch batch, SessionState state, long nowUnixMs)
    {
        (Running, State, ChangedUnixMs) = (batch, state, nowUnixMs);
        QueryBeganUnixMs = batch.Commands.IsEmpty ? QueryBeganUnixMs : nowUnixMs;
    }

    public void End(long nowUnixMs)
    {
        _lastText = Running!.Commands is [.., { Text: var text }] ? text : _lastText;
        (Running, ChangedUnixMs, _blockUsedAt) = (null, nowUnixMs, State.Session.Block is null ? 0 : host.Time.GetTimestamp());
        if (_lastText is { Length: > KeptCharsMax } && !_isShortening)
        {
            _isShortening = true;
            host.StartShared(this, static self => self.ShortenAsync());
        }
    }

    /// <summary>Returns a function for the text of its running batch, or else of its last command. Any thread may call that.</summary>
    public Func<string> CaptureText()
    {
        var (commands, last) = (Running?.Commands ?? [], Shown);
        return commands.IsEmpty ? () => last.Value : () => TextOf(commands);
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

    // A text is never cut before it is read, because a mistake in its rest decides which of its words are values.
    private async Task ShortenAsync()
    {
        await Task.Delay(s_longTextKept, host.Time);
        _isShortening = false;
        var shown = Shown;
        await host.RunBesideAsync(() => shown.Value);
    }
}
