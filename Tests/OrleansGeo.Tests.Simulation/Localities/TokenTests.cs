using OrleansGeo.Localities;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A token or cursor is accepted only by the installation that issued it, and for the columns that it meant.</summary>
public sealed class TokenTests
{
    private static readonly ScanRequest s_first = All with { Limit = 1 };
    private static readonly ChangeRequest s_feed = new(Table.Database, Table.Table, ChangeStart.Now);
    private readonly LocalityStory _story = new();
    private readonly HlcTimestamp _beforeDatabase;

    public TokenTests()
    {
        _beforeDatabase = Host.Clock;
        _story.Create(new TableLocality.Regional());
        Ok(_story.Put("a", "1"));
        Ok(_story.Put("b", "1"));
    }

    private IGatewayHost Host => _story.Host.NodeOf(new(1));

    [Fact]
    public void A_node_that_has_just_joined_does_not_call_a_session_invalid()
    {
        var (host, options) = (_story.Host, RequestOptions.Default with { Session = _story.Scan(All).Meta.Session });
        var joined = Ok(host.Ask(1, _ => host.Cluster.Cluster.JoinAsync(
            new(1), new("sim", "new", East, "z", null, [.. new byte[16]]), Patient)));
        Assert.Equal(TokenKeys.NotKnownYet, host.Read(joined.Node.Value, Table, "a", options: options).Error);
        host.RunFor(3_000);
        Ok(host.Read(joined.Node.Value, Table, "a", options: options));
    }

    [Theory]
    [InlineData("databases")]
    [InlineData("region")]
    [InlineData("count")]
    public void A_node_that_has_just_joined_does_not_answer_from_its_empty_catalog(string request)
    {
        var host = _story.Host;
        var node = Ok(host.Ask(1, _ => host.Cluster.Cluster.JoinAsync(
            new(1), new("sim", "new", East, "z", null, [.. new byte[16]]), Patient))).Node.Value;
        switch (request)
        {
            case "databases":
                Assert.Contains(Ok(host.Ask(node, store => store.ListDatabasesAsync(Patient, default))).Items, IsShop);
                break;
            case "region":
                Assert.Equal("deadline-exceeded", host.Read(node, Table, "a", options: Patient with { Region = West }).Error?.Code);
                break;
            default:
                var count = All with { PageToken = "of another node" };
                var counted = host.Ask(node, store => store.CountRowsAsync(Table, count, ReadBound.Strong, Patient, default));
                Assert.Equal(TokenKeys.NotKnownYet, counted.Error);
                break;
        }

        static bool IsShop(DatabaseInfo database) => database.Spec.Name == Table.Database;
    }

    [Fact]
    public void A_node_that_does_not_know_a_database_yet_lists_its_tables()
    {
        var (host, behind) = (_story.Host, new NodeId(9));
        host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == behind && sent.Range == SystemKeys.RangeId ? 20_000_000 : 0;
        var hurried = new RequestOptions(TimeSpan.FromSeconds(2));
        TableSpec table = new("t", [new("k", DatumType.String)], ["k"], new TableLocality.Regional());
        host.Ask(1, store => store.CreateDatabaseAsync(new("late", East, [East]), hurried, default));
        host.Ask(1, store => store.CreateTableAsync("late", table, hurried, default));
        Assert.False(host.NodeOf(behind).System.Databases.ContainsKey("late"));

        Assert.Single(Ok(host.Ask(behind.Value, store => store.ListTablesAsync("late", Patient, default))).Items);
    }

    [Fact]
    public void Tokens_of_another_installation_are_refused_and_those_of_older_builds_continue()
    {
        var (secret, now) = (Host.TokenSecret.ToArray(), _story.Now);
        var first = _story.Scan(s_first);
        var token = PageToken.TryOpen(TokenKeys.Current(Host), Ok(first).Next!)!;
        var other = System.Security.Cryptography.HMACSHA256.HashData(secret, "another instance"u8);

        // Another installation knows only the secret.
        Assert.False(TokenKeys.IsUnbound(Host, Ok(first).Next!) || TokenKeys.IsUnbound(Host, first.Meta.Session!));
        Assert.NotEqual(FeedOf(secret), ChangeCursor.Parse(Ok(_story.ReadFeed(s_feed)).Cursor)!.Value.Feed);

        Assert.Equal(("bad-page", "bad-cursor", "bad-session"), (Page(other, now), Cursor(other, now), Session(other)));
        Assert.Equal((null, null, null), (Page(secret, now), Cursor(secret, now), Session(secret)));
        Assert.Equal(("bad-page", "bad-cursor"), (Page(secret, _beforeDatabase), Cursor(secret, _beforeDatabase)));

        ulong FeedOf(byte[] key) => ChangeCursor.FeedOf(key, Host.System.Databases[Table.Database].Id, token.TableId);

        string? Page(byte[] key, HlcTimestamp at) =>
            _story.Scan(s_first with { PageToken = (token with { At = at }).Seal(key) }).Error?.Code;

        string? Cursor(byte[] key, HlcTimestamp at) =>
            _story.ReadFeed(s_feed with { Start = new ChangeStart.After(ChangeCursor.At(FeedOf(key), at).Format(new())) }).Error?.Code;

        string? Session(byte[] key) =>
            _story.Host.Read(1, Table, "a", null, Patient with { Session = SessionToken.Seal(key, now) }).Error?.Code;
    }

    [Fact]
    public void A_scan_continues_after_its_column_was_renamed_but_not_replaced()
    {
        var scan = s_first with { Where = [new("v", ScanOperator.Equal, Datum.FromString("1"))] };
        var rest = scan with { PageToken = Ok(_story.Scan(scan)).Next };

        _story.Alter(new TableAlteration.RenameColumn("v", "old"));
        Assert.Single(Ok(_story.Scan(rest)).Rows);

        _story.Alter(new TableAlteration.DropFormerColumnName("v"));
        Ok(_story.Host.Ask(1, store => store.ChangeTableAsync(Table, new([new("v", DatumType.String)]), Patient, default)));
        Assert.Equal("column-replaced", _story.Scan(rest).Error?.Code);
    }
}
