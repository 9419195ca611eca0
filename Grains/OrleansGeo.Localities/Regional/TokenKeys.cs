using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Localities;

/// <summary>
/// The keys of tokens and cursors. A cluster that is installed again from the same cluster file has the same secret, and gives the same ids
/// to other tables. So tokens are bound to the instance id. Tokens from before the cluster had one are unbound:
/// their key is the secret itself.
/// </summary>
internal static class TokenKeys
{
    private static readonly ConditionalWeakTable<string, byte[]> s_bound = [];

    /// <summary>The error for a token that this node cannot check, because it does not know the instance id yet.</summary>
    public static GeoError NotKnownYet { get; } = GatewayServices.Deadline("this node cannot check the token yet; nothing was done");

    /// <summary>True if new tokens are bound to this installation of the cluster.</summary>
    public static bool AreBound(SystemView view) => view.InstanceId is not null;

    /// <summary>True if bound tokens may exist that this node cannot check. A node that has just joined has no system data.</summary>
    public static bool IsBoundKeyUnknown(SystemView view) => view.InstanceId is null;

    /// <summary>Returns the key of new tokens.</summary>
    public static ReadOnlySpan<byte> Current(IGatewayHost host) => AreBound(host.System) ? Bound(host) : host.TokenSecret.Span;

    /// <summary>Returns the key of bound tokens; the secret itself while the instance id is not known.</summary>
    public static ReadOnlySpan<byte> Bound(IGatewayHost host) => host.System.InstanceId is not { } instance ? host.TokenSecret.Span
        : s_bound.GetOrAdd(instance, static (id, secret) => HMACSHA256.HashData(secret.Span, Encoding.UTF8.GetBytes(id)), host.TokenSecret);

    /// <summary>True if a token is signed with the secret itself.</summary>
    public static bool IsUnbound(IGatewayHost host, string token) => SignedTokens.TryOpen(host.TokenSecret.Span, token, out _);

    /// <summary>Returns the key with which to open a token.</summary>
    public static ReadOnlySpan<byte> Of(IGatewayHost host, string token) => IsUnbound(host, token) ? host.TokenSecret.Span : Bound(host);

    /// <summary>Reads the timestamp of a session. An unbound token is accepted: it only raises the timestamp of a request.</summary>
    public static bool TryOpenSession(IGatewayHost host, string token, out HlcTimestamp seen) =>
        SessionToken.TryOpen(Bound(host), token, out seen) || SessionToken.TryOpen(host.TokenSecret.Span, token, out seen);
}
