use strict;
use warnings;

use lib '.';
use Freno;

# The mock plays each server.
my $connect = \&HTTP::Tiny::Handle::connect;
no warnings 'redefine';
*HTTP::Tiny::Handle::connect = sub {
    my ( $self, $scheme, $host, $port, $peer ) = @_;
    $connect->( $self, $scheme, $host, $ENV{MOCK}, '127.0.0.1' );
    @$self{qw(port peer)} = ( $port, $peer );
    return $self;
};

@ENV{qw(FRENO_APP FRENO_STORE)} = @ENV{qw(APP STORE)};
Freno->for_app('pt-archiver')->wait_for_permission;
