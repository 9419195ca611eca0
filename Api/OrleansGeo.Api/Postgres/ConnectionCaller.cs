using System.Net;
using Microsoft.AspNetCore.Authentication;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Access.Tokens;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>The caller of a connection: its credential, its rights and its use of the limits for each caller.</summary>
internal sealed class ConnectionCaller : IDisposable
{
    private static readonly TimeSpan s_tokenGrace = TimeSpan.FromMinutes(10);

    private readonly CallerUsage _usage;
    private readonly TimeProvider _time;
    private readonly Credentials? _accepted;
    private readonly string _database;
    private readonly string _password;
    private readonly CallerId _id;
    private Credential? _credential;
    private ApiKeyRing? _checkedKeys;
    private KeyRates? _rates;

    private ConnectionCaller(IServiceProvider services, IPAddress? address, string database, Credential? credential, string password)
    {
        _usage = services.GetRequiredService<CallerUsage>();
        _time = services.GetRequiredService<TimeProvider>();
        _accepted = services.GetService<Credentials>();
        (_database, _password) = (database, password);
        _id = credential is null ? CallerId.At(address) : new(credential.Description, null);
        QuotaName = services.GetRequiredService<CallerLimits>() == CallerLimits.None ? null : _id.ToString();
        Source = new(credential?.Name, address, null, null);
        Memory = new(services.GetRequiredService<NodeMemory>(), Source.Caller);
        if (credential is not null)
        {
            Use(credential);
        }
    }

    public SqlRights Rights { get; private set; } = SqlRights.All;

    public RequestSource Source { get; }

    public ConnectionMemory Memory { get; }

    /// <summary>The name under which open transactions are counted; null if the host limits no caller.</summary>
    public string? QuotaName { get; }

    public int? OpenTransactionsMax => QuotaName is null ? null : _credential?.Limits.OpenTransactions;

    /// <summary>Returns the caller of a host that requires no credentials.</summary>
    public static ConnectionCaller WithoutKey(IServiceProvider services, IPAddress? address, string database) =>
        new(services, address, database, null, "");

    /// <summary>Verifies an API key or a token.</summary>
    /// <exception cref="ConnectionEndedException">It is refused, or may not read the database.</exception>
    public static async Task<ConnectionCaller> AuthenticateAsync(
        IServiceProvider services, IPAddress? address, string database, string password, CancellationToken cancellation)
    {
        // The schemes that verify tokens read them from a request.
        await using var scope = services.CreateAsyncScope();
        var http = new DefaultHttpContext { RequestServices = scope.ServiceProvider, RequestAborted = cancellation };
        http.Request.Headers.Authorization = $"Bearer {password}";
        var result = await http.AuthenticateAsync(ApiKeyAuthentication.SchemeName);
        return (result.Principal?.Identity, result.Failure) switch
        {
            (CallerIdentity caller, _) => new(services, address, database, caller.Credential, password.Trim()),
            (_, CredentialRefusedException { IsTemporary: true } refused) =>
                throw new ConnectionEndedException(PostgresError.CannotConnectNow, refused.Message),
            (_, CredentialRefusedException { IsUnknownKey: false } refused) => throw Refusal(refused.Message),
            _ => throw Refusal("The API key is unknown. Send a valid key as the password."),
        };
    }

    /// <summary>Checks that the credential is still valid, and takes over changes of its rights and limits.</summary>
    /// <param name="isInTransaction">True if the connection continues a transaction, which may outlast its token for some time.</param>
    /// <param name="hasExecuted">True if a part of the client's request has run, and may have committed.</param>
    /// <returns>True if it has expired, so that only this transaction may continue.</returns>
    /// <exception cref="ConnectionEndedException">It has expired, was removed, or may no longer read the database.</exception>
    public bool CheckCredential(bool isInTransaction, bool hasExecuted)
    {
        if (_credential is ApiKey && _accepted!.Keys is { } keys && keys != _checkedKeys)
        {
            Use(keys.Find(_password) ?? throw Refusal("The API key of this connection was removed."));
            _checkedKeys = keys;
        }

        if (_credential?.Expiry(_time) is not { } expired)
        {
            return false;
        }

        // Clients repeat the whole request after this code, on a connection with a new token. They do not after a wrong password.
        if (_credential is Token && !isInTransaction && !hasExecuted)
        {
            throw new ConnectionEndedException(PostgresError.AdminShutdown, $"the connection is ended: {expired.Message}");
        }

        // A connection cannot renew its token. The end of a key is the decision of an operator, so it holds at once.
        if (isInTransaction && _credential is Token && _time.GetUtcNow() < _credential.Expires + s_tokenGrace)
        {
            return true;
        }

        throw Refusal(expired.Message);
    }

    /// <summary>Starts counting a request. Returns an error if a limit is exceeded; then the request is not counted.</summary>
    public GeoError? BeginRequest()
    {
        if (_usage.Begin(_id, 0) is { } refused)
        {
            return refused;
        }

        var tooFast = _rates?.Begin(0);
        if (tooFast is not null)
        {
            EndRequest();
        }

        return tooFast;
    }

    public void EndRequest() => _usage.End(_id, 0);

    /// <summary>Counts received bytes, for the limit per second.</summary>
    public void CountReceived(long bytes) => _rates?.Grow(bytes);

    /// <summary>Counts the rows of an answer. It is never refused, but the caller's next request may be.</summary>
    public void CountAnswer(SqlBatchAnswer answer)
    {
        var bytes = 0L;
        foreach (var command in answer.Commands)
        {
            foreach (var result in command.Items)
            {
                bytes += ResultSizes.Of(result);
            }
        }

        _rates?.Grow(bytes);
        Memory.AddAnswer(bytes);
    }

    /// <summary>See <see cref="CallerUsage.AddFileBytes"/>. Any thread may call it.</summary>
    public long AddFileBytes(long bytes) => _usage.AddFileBytes(_id, bytes);

    public void Dispose() => Memory.Dispose();

    private static ConnectionEndedException Refusal(string reason) =>
        new(PostgresError.InvalidPassword, $"password authentication failed: {reason}");

    private void Use(Credential credential)
    {
        if (!credential.Allows(EndpointRight.Read, _database))
        {
            throw new ConnectionEndedException(
                PostgresError.InsufficientPrivilege,
                $"a connection needs {EndpointRight.Read.Describe($"the database {_database}")}; "
                + $"{credential.Description} has {credential.DescribeGrants()}");
        }

        (_credential, _rates) = (credential, _usage.RatesOf(credential));
        Rights = credential.SqlRightsIn(_database);
    }
}
