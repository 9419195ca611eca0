namespace OrleansGeo.Api.Views;

/// <summary>
/// When rows expire: <c>afterSeconds</c> after the time in the timestamp <c>column</c>, or without a column after their last write. A row
/// whose column is null never expires.
/// </summary>
internal sealed record ExpiryBody(string? Column = null, long? AfterSeconds = null)
{
    /// <summary>Creates the view; null if rows never expire.</summary>
    public static ExpiryBody? Of(TableExpiry? expiry) => expiry is null ? null : new(expiry.Column, (long)expiry.After.TotalSeconds);
}

/// <summary>The expiry of a table; null if its rows never expire.</summary>
internal sealed record ExpiryView(ExpiryBody? Expiry)
{
    /// <summary>Creates the view.</summary>
    public static ExpiryView Of(ExpiryInfo info) => new(ExpiryBody.Of(info.Rule));
}
