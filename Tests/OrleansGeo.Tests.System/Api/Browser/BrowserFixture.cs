using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;
using Npgsql;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The tests that share a browser and its demo.</summary>
[CollectionDefinition(Name)]
public sealed class SharedBrowser : ICollectionFixture<BrowserFixture>
{
    public const string Name = "Shared browser";
}

/// <summary>The installed Chromium and a demo with the example database.</summary>
public sealed class BrowserFixture : IAsyncLifetime
{
    private static readonly string[] s_names = ["chromium", "chromium-browser", "google-chrome"];

    // Without them, the browser calls addresses of its maker at every start.
    private static readonly string[] s_quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync"];

    private const float TimeoutMs = 60_000;

    private readonly DemoFixture _demo = new();
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public DemoFixture Demo => _demo;

    public async ValueTask InitializeAsync()
    {
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .SelectMany(static folder => s_names.Select(name => Path.Combine(folder, name))).FirstOrDefault(File.Exists);
        if (path is null)
        {
            return;
        }

        Assertions.SetDefaultExpectTimeout(TimeoutMs);
        await _demo.InitializeAsync();
        using var client = new DemoClient();
        await Movr.EnsureAsync(_demo.Host, client, TestContext.Current.CancellationToken);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = path, Args = s_quiet });
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
            _playwright!.Dispose();
            await _demo.DisposeAsync();
        }
    }

    /// <summary>Executes statements in the example database, over REST.</summary>
    public Task ExecuteAsync(string sql) => QueryAsync(sql);

    /// <summary>Executes statements over REST, and returns the rows of the last one as JSON.</summary>
    public async Task<string> QueryAsync(string sql, string database = "movr")
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var response = await _demo.Http.PostAsJsonAsync(_demo.At($"/v1/databases/{database}/sql"), new { sql }, cancellation);
        var text = await response.Content.ReadAsStringAsync(cancellation);
        Assert.True(response.IsSuccessStatusCode, text);
        return RowsOf(JsonElement.Parse(text));
    }

    /// <summary>Creates a database and executes statements in it. It survives a region, as other tests expect of the whole demo.</summary>
    public async Task CreateDatabaseAsync(string name, string sql)
    {
        await ExecuteAsync($"""
            CREATE DATABASE {name} PRIMARY REGION "us-east1" REGIONS "us-west1", "europe-west1" SURVIVE REGION FAILURE
            """);
        await QueryAsync(sql, name);
    }

    internal static string RowsOf(JsonElement answer) =>
        answer.GetProperty("results").EnumerateArray().Last().TryGetProperty("rows", out var rows) ? rows.GetRawText() : "";

    /// <summary>Connects to the SQL port of the example database.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string application)
    {
        var address = _demo.Host.SqlAddress;
        var connection = new NpgsqlConnection(
            $"Host={address.Address};Port={address.Port};Database=movr;Username=ann;Application Name={application};Pooling=false;"
            + "Command Timeout=0");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    /// <summary>Opens a page of the console in a new window.</summary>
    /// <param name="page">The address within the console.</param>
    /// <param name="width">The width of the window.</param>
    /// <param name="height">The height of the window.</param>
    /// <param name="isDark">Whether the user prefers a dark theme.</param>
    /// <param name="route">
    /// Answers the requests for a path instead of the demo. A page that is already open may miss a new route for a moment.
    /// </param>
    /// <param name="at">The address of another node than the shared demo.</param>
    public async Task<Window> OpenAsync(
        string page = "map", int width = 1280, int height = 900, bool isDark = false,
        (string Path, Func<IRoute, Task> Answer)? route = null, string? at = null)
    {
        Assert.SkipWhen(_browser is null, "Chromium is not installed");
        var context = await _browser.NewContextAsync(new()
        {
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light,
            ReducedMotion = ReducedMotion.NoPreference,
        });
        context.SetDefaultTimeout(TimeoutMs);
        if (route is var (path, answer))
        {
            await context.RouteAsync($"**{path}", answer);
        }

        var window = new Window(context, await context.NewPageAsync());
        await window.Page.GotoAsync($"{at ?? _demo.Host.UrlText}/#/{page}");
        return window;
    }
}
