using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

/// <summary>A row of the sample of docs/expiry.md.</summary>
public sealed record Login(string Id, string User, DateTimeOffset? Until);

/// <summary>The sample of docs/expiry.md.</summary>
internal static class ExpiringRows
{
    public static async Task<OperationInfo> RunAsync(GeoClient client, GeoDatabase web, CancellationToken cancellation)
    {
        await web.SetExpiryAsync("logins", TableExpiry.At("until"), cancellation);

        var ofAnn = new ScanQuery<Login>().Where(login => login.User, ScanOperator.Equal, "ann");
        OperationInfo deletion = await client.AwaitAsync(await web.DeleteRowsAsync("logins", ofAnn, cancellation), cancellation);
        return deletion;
    }
}
