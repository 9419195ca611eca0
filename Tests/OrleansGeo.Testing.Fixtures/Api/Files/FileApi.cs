using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Api.Model;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Imports and exports files in tests.</summary>
internal static class FileApi
{
    public const string Tables = "/v1/databases/geo/tables";

    /// <summary>Sends a file with the media type that curl sends by default.</summary>
    public static Task<Reply> ImportAsync(
        this ApiFixture api, string table, string text, string query = "", params (string, string)[] headers) =>
        api.SendAsync(
            "POST", $"{PathOf(table)}/rows:import?{query}", text, [("Content-Type", "application/x-www-form-urlencoded"), .. headers]);

    public static async Task<string> ExportAsync(this ApiFixture api, string table, string query = "format=csv") =>
        (await api.SendAsync("GET", $"{PathOf(table)}/rows:export?{query}")).Is(200).Text;

    /// <summary>Returns the numbers of rows, written rows, created rows and failed rows of a report.</summary>
    public static (int Rows, int Written, int Created, int Failed) Counts(this Reply reply)
    {
        var report = reply.Is(200).Json;
        return (Of("rows"), Of("written"), Of("created"), Of("failed"));

        int Of(string name) => report.GetProperty(name).GetInt32();
    }

    public static string Fact(this Reply reply, string name) => reply.Problem.GetProperty("facts").GetProperty(name).GetString()!;

    public static JsonElement[] Lines(this Reply reply) =>
        [.. reply.Text.TrimEnd('\n').Split('\n').Select(static line => JsonElement.Parse(line))];

    /// <summary>Returns CSV for the table pair.</summary>
    public static string Pairs(int count) => "a,b,v\n" + string.Concat(Enumerable.Range(0, count).Select(static i => $"k,{i},v\n"));

    /// <summary>Starts an API whose calls of one method of the store pass through a function.</summary>
    public static Task<ApiFixture> StartAsync(string method, Func<IGeoStore, object?[], object> call)
    {
        var store = DispatchProxy.Create<IGeoStore, InterceptedStore>();
        ((InterceptedStore)store).Intercept(method, call);
        return ApiFixture.StartAsync(services: services => services.AddSingleton(store));
    }

    private static string PathOf(string table) => table[0] == '/' ? table : $"{Tables}/{table}";
}

/// <summary>A model store with one method replaced.</summary>
#pragma warning disable CA1852, MA0053 // DispatchProxy derives a class from it.
internal class InterceptedStore : DispatchProxy
#pragma warning restore CA1852, MA0053
{
    private readonly ModelGeoStore _store = new();
    private (string Method, Func<IGeoStore, object?[], object> Call) _replaced;

    public void Intercept(string method, Func<IGeoStore, object?[], object> call) => _replaced = (method, call);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        targetMethod!.Name == _replaced.Method ? _replaced.Call(_store, args!) : targetMethod.Invoke(_store, args);
}
