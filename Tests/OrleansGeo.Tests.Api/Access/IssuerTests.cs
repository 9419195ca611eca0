using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Silo.Tokens;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>An identity provider that changes its keys, or fails.</summary>
public sealed class IssuerTests
{
    private const string Reader = """{"grants":"read:geo"}""";

    [Fact]
    public async Task New_key_is_accepted_at_once_and_a_withdrawn_one_ends()
    {
        await using var host = await TokenHost.StartAsync();
        var (first, second) = (host.Issuer.Token(Reader), host.Issuer.Token(Reader, "second"));
        (await host.SendAsync(first)).Is(200);
        await SettleAsync(host);
        for (var i = 0; i < 5; i++)
        {
            (await host.SendAsync(second)).Is(401);
        }

        Assert.Equal(1, host.Issuer.Reads);

        host.Issuer.Published = ["first", "second"];
        host.Clock.Advance(IdentityProvider.Pause);
        (await host.SendAsync(second)).Is(200);
        (await host.SendAsync(first)).Is(200);

        host.Issuer.Published = ["second"];
        host.Clock.FireAll(IdentityProvider.Period);
        await Eventually.HoldsAsync("the withdrawn key is refused", async () => (await host.SendAsync(first)).Status == 401);
        (await host.SendAsync(second)).Is(200);
    }

    [Theory]
    [InlineData(500, "", "500")]
    [InlineData(200, "<html>", "is not JSON")]
    [InlineData(200, """{"issuer":"ISSUER/"}""", "--token-issuer must repeat exactly")]
    [InlineData(200, """{"issuer":"ISSUER"}""", "no jwks_uri")]
    [InlineData(200, """{"issuer":"ISSUER","jwks_uri":"keys.json"}""", "keys.json is not an https address")]
    public async Task Node_starts_with_a_broken_issuer_and_recovers(int status, string body, string reason)
    {
        await using var host = await TokenHost.StartAsync((issuer, tokens) =>
        {
            issuer.Fault = _ => Task.FromResult(Results.Text(body.Replace("ISSUER", issuer.Address), statusCode: status));
            return tokens;
        });
        for (var i = 0; i < 2; i++)
        {
            var reply = await host.SendAsync(host.Issuer.Token(Reader));
            reply.IsProblem(503, "issuer-unavailable", null);
            Assert.True(reply.Problem.GetProperty("retryable").GetBoolean());
            host.Clock.Advance(IdentityProvider.Pause);
        }

        Assert.Contains(reason, Assert.Single(host.Log.Warnings), StringComparison.Ordinal);
        (await host.SendAsync(host.Api.Key!)).Is(200);
        host.Issuer.Fault = null;
        (await host.SendAsync(host.Issuer.Token(Reader))).Is(200);
    }

    [Fact]
    public async Task Silent_issuer_delays_neither_the_start_nor_API_keys()
    {
        var answer = new TaskCompletionSource<IResult>();
        await using var host = await TokenHost.StartAsync((issuer, tokens) =>
        {
            issuer.Fault = _ => answer.Task;
            return tokens;
        });
        var waiting = Enumerable.Range(0, 5).Select(_ => host.SendAsync(host.Issuer.Token(Reader))).ToList();
        await Eventually.HoldsAsync("the issuer is asked", () => host.Issuer.Reads == 1);
        (await host.SendAsync(host.Api.Key!)).Is(200);

        // Fires the timeout, which has no period.
        host.Clock.FireAll(Timeout.InfiniteTimeSpan);
        Assert.All(await Task.WhenAll(waiting), static reply => reply.IsProblem(503, "issuer-unavailable", null));
        Assert.Contains("no answer within 10 s", Assert.Single(host.Log.Warnings), StringComparison.Ordinal);
        Assert.Equal(1, host.Issuer.Reads);
        answer.SetResult(Results.Empty);
    }

    [Fact]
    public async Task Known_keys_stay_in_use_while_the_issuer_is_down()
    {
        await using var host = await TokenHost.StartAsync();
        await SettleAsync(host);
        host.Issuer.Fault = static _ => Task.FromResult(Results.StatusCode(503));
        host.Clock.FireAll(IdentityProvider.Period);
        (await host.SendAsync(host.Issuer.Token(Reader, "second"))).IsProblem(503, "issuer-unavailable", null);
        (await host.SendAsync(host.Issuer.Token(Reader))).Is(200);
    }

    // Waits for the end of the read that began at the start.
    private static async Task SettleAsync(TokenHost host) =>
        Assert.True(await host.Api.Services.GetRequiredService<IdentityProvider>().RefreshAsync());
}
