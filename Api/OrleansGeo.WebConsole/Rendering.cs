using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace OrleansGeo.WebConsole;

/// <summary>Renders Razor components as responses.</summary>
internal static class Rendering
{
    public const string Html = "text/html; charset=utf-8";

    /// <summary>Returns the response for a component with data, which no cache may keep.</summary>
    public static async Task<IResult> AnswerAsync<T>(HttpContext http, Dictionary<string, object?> parameters)
        where T : IComponent
    {
        http.Response.Headers.CacheControl = "no-store";
        return Results.Text(await HtmlAsync<T>(http, parameters), Html);
    }

    public static async Task<string> HtmlAsync<T>(HttpContext http, Dictionary<string, object?> parameters)
        where T : IComponent
    {
        var services = http.RequestServices;
        await using var renderer = new HtmlRenderer(services, services.GetRequiredService<ILoggerFactory>());
        return await renderer.Dispatcher.InvokeAsync(async () =>
            (await renderer.RenderComponentAsync<T>(ParameterView.FromDictionary(parameters))).ToHtmlString());
    }
}
