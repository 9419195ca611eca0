using System.Text;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>The engine in virtual time with the database d, and all its ways for files: REST, the command line and COPY.</summary>
public sealed class FileCluster : IAsyncLifetime
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromMinutes(1));

    private VirtualCluster _cluster = null!;
    private LoopbackNode _node = null!;
    private int _tables;

    public ApiFixture Api { get; private set; } = null!;

    public Geo Geo { get; private set; } = null!;

    public static string PathOf(string table) => $"/v1/databases/d/tables/{table}";

    public async ValueTask InitializeAsync()
    {
        _cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        Api = await ApiFixture.StartAsync(services: services => services.AddSingleton(_cluster.StoreOf(1)));
        _node = await LoopbackNode.StartAsync(_cluster.StoreOf(1));
        Geo = new(_node.Address);
        (await Api.SendAsync("POST", "/v1/databases", """{"name":"d","primaryRegion":"us-east1","regions":["us-east1"]}""")).Is(201);
    }

    /// <summary>Creates a table, and returns its name. In the definition, SELF stands for that name.</summary>
    public async Task<string> CreateAsync(string columns)
    {
        var table = $"t{Interlocked.Increment(ref _tables)}";
        await RunAsync($"CREATE TABLE {table} ({columns.Replace("SELF", table, StringComparison.Ordinal)})");
        return table;
    }

    /// <summary>Executes statements that must succeed, and returns the data of the last one if that is a COPY TO.</summary>
    public async Task<byte[]> RunAsync(string sql, int node = 1)
    {
        var answer = await SendAsync(new(sql, [], []) { IsSimple = true }, node);
        Assert.True(answer.Error is null, $"{sql}: {answer.Error?.Detail}");
        return [.. answer.Commands[^1].Items[^1].Encoded?.Messages.SelectMany(static message => message) ?? []];
    }

    /// <summary>Returns the rows of a query in the text format of COPY.</summary>
    public async Task<string[]> QueryAsync(string query) =>
        Encoding.UTF8.GetString(await RunAsync($"COPY ({query}) TO STDOUT")).Split('\n')[..^1];

    /// <summary>Returns null, or the reason why the data is refused.</summary>
    public async Task<string?> CopyInAsync(string table, string options, byte[] data) =>
        (await SendAsync(new($"COPY {table} FROM STDIN ({options})", [], []) { IsSimple = true, CopyData = new([.. data]) })).Error?.Detail;

    /// <summary>Imports a file over REST. Returns null, or the answer if the file or one of its rows is refused.</summary>
    public async Task<string?> ImportAsync(string table, string query, byte[] data)
    {
        var reply = await Api.SendAsync("POST", $"{PathOf(table)}/rows:import?{query}", data, ("Content-Type", "text/csv"));
        Assert.True(reply.Status is 200 or 422, reply.Text);
        return reply.Status == 200 && reply.Counts().Failed == 0 ? null : reply.Text;
    }

    /// <summary>Does the same with the command line.</summary>
    public async Task<string?> GeoImportAsync(string table, string[] flags, byte[] data) =>
        await Geo.RunAsync(["import", $"d.{table}", Geo.File(table, data), "--run", $"{Interlocked.Increment(ref _tables)}", .. flags])
            is { Code: not 0 } failed ? failed.Errors : null;

    public async ValueTask DisposeAsync()
    {
        Geo.Dispose();
        await _node.DisposeAsync();
        await Api.DisposeAsync();
        _cluster.Dispose();
    }

    private async Task<SqlBatchAnswer> SendAsync(SqlCommand command, int node = 1)
    {
        var batch = new SqlBatch(new("", SqlSession.NoSettings) { Link = SqlSessionLink.WithoutConnection() }, [command]);
        var result = await _cluster.StoreOf(node).ExecuteSqlBatchAsync("d", batch, s_patient, TestContext.Current.CancellationToken);
        Assert.True(result.IsOk, result.Error?.Detail);
        return result.Value;
    }
}
