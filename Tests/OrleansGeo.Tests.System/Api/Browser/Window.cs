using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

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

    /// <summary>The short message after an action.</summary>
    public ILocator Toast => Page.Locator(".toast");

    /// <summary>The reason why a form was refused.</summary>
    public ILocator Refusal => Page.Locator(".refused");

    /// <summary>The operation that the window has started last.</summary>
    public ILocator Started => Page.Locator("#started > li").Last;

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    /// <summary>Waits until the title of the page is as expected.</summary>
    public Task TitleAsync(string text) => Assertions.Expect(Page.Locator("#content h1").First).ToContainTextAsync(text);

    /// <summary>Opens an address within the console, and waits for its page.</summary>
    public async Task GoAsync(string address)
    {
        await Page.EvaluateAsync("address => { location.hash = `#/${address}`; }", address);
        await Assertions.Expect(Page.Locator("#page")).ToHaveAttributeAsync("data-shown", address);
    }

    /// <summary>Clicks the button of a question, answers it, and returns its text.</summary>
    public async Task<string> AnswerAsync(ILocator button, bool isYes = true)
    {
        var asked = new TaskCompletionSource<IDialog>();
        void Take(object? sender, IDialog dialog) => asked.TrySetResult(dialog);
        Page.Dialog += Take;
        var click = button.ClickAsync();
        await Task.WhenAny(asked.Task, click);
        Page.Dialog -= Take;
        Assert.True(asked.Task.IsCompleted, "The button has asked nothing.");
        var question = await asked.Task;
        await (isYes ? question.AcceptAsync() : question.DismissAsync());
        await click;
        return question.Message;
    }

    /// <summary>Chooses a file with a content in the form of an import.</summary>
    public Task ChooseFileAsync(string content) => Page.Locator("[name=file]").SetInputFilesAsync(
        new FilePayload { Name = "rows.csv", MimeType = "text/csv", Buffer = System.Text.Encoding.UTF8.GetBytes(content) });

    /// <summary>Clicks a button, and returns the content of the file that it saves.</summary>
    public async Task<string> DownloadAsync(ILocator button)
    {
        var download = await Page.RunAndWaitForDownloadAsync(() => button.ClickAsync());
        return await File.ReadAllTextAsync(await download.PathAsync(), TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _context.DisposeAsync();
        Assert.Empty(_errors);
    }
}
