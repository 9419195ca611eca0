namespace OrleansGeo.Tables;

/// <summary>Work that must not wait for other requests of its process.</summary>
internal enum UrgentWork
{
    /// <summary>The membership table and the list of gateways.</summary>
    Membership,

    /// <summary>The renewal of locks.</summary>
    LockRenewal,
}

/// <summary>A store that limits its requests in flight, and has a reserve for each kind of urgent work.</summary>
internal interface IReservingStore
{
    /// <summary>Returns a view of the store whose requests may use a reserve.</summary>
    IGeoStore ReserveFor(UrgentWork work);
}
