using System.Net.Http.Json;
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
    public async Task ExecuteAsync(string sql)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var response = await _demo.Http.PostAsJsonAsync(_demo.At("/v1/databases/movr/sql"), new { sql }, cancellation);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(cancellation));
    }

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
    /// <param name="answer">
    /// The JSON that the browser gets for a path, instead of the demo's. A page that is already open may miss a new route for a moment.
    /// </param>
    public async Task<Window> OpenAsync(
        string page = "map", int width = 1280, int height = 900, bool isDark = false, (string Path, string Json)? answer = null)
    {
        Assert.SkipWhen(_browser is null, "Chromium is not installed");
        var context = await _browser.NewContextAsync(new()
        {
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light,
            ReducedMotion = ReducedMotion.NoPreference,
        });
        context.SetDefaultTimeout(TimeoutMs);
        if (answer is var (path, json))
        {
            await context.RouteAsync($"**{path}", route => route.FulfillAsync(new() { ContentType = "application/json", Body = json }));
        }

        var window = new Window(context, await context.NewPageAsync());
        await window.Page.GotoAsync($"{_demo.Host.UrlText}/#/{page}");
        return window;
    }
}

/// <summary>A window of the browser. It fails the test if the page reported an error.</summary>
public sealed class Window : IAsyncDisposable
{
    private readonly IBrowserContext _context;
    private readonly List<string> _errors = [];

    public Window(IBrowserContext context, IPage page)
    {
        _context = context;
        Page = page;
        page.PageError += (_, error) => _errors.Add(error);
        page.Console += (_, message) =>
        {
            // The browser reports each refused request as an error. The tests of refusals look at the page instead.
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                _errors.Add(message.Text);
            }
        };
    }

    public IPage Page { get; }

    /// <summary>Waits until the title of the page is as expected.</summary>
    public Task TitleAsync(string text) =>
        Assertions.Expect(Page.Locator("#content h1").First).ToContainTextAsync(text);

    public async ValueTask DisposeAsync()
    {
        await _context.DisposeAsync();
        Assert.Empty(_errors);
    }
}
